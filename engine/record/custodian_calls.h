#ifndef ENGINE_RECORD_CUSTODIAN_CALLS_H_
#define ENGINE_RECORD_CUSTODIAN_CALLS_H_

#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "engine/agent/custodian.h"

namespace cachalot {
namespace internal {

template <auto kMethod>
struct Method {};

template <auto kMethod, typename... Arguments>
auto BindArguments(void (Custodian::*)(Arguments...))
    -> std::tuple<Method<kMethod>, std::decay_t<Arguments>...>;

}  // namespace internal

// One call of a method of Custodian as a value: a tag, and the arguments.
template <auto kMethod>
using CallOf = decltype(internal::BindArguments<kMethod>(kMethod));

// All that changes a Custodian. A driver that calls another method does not
// compile.
using CustodianCall =
    std::variant<CallOf<&Custodian::OnConnected>,
                 CallOf<&Custodian::OnLifeline>, CallOf<&Custodian::OnProxied>,
                 CallOf<&Custodian::OnRequest>, CallOf<&Custodian::OnHeard>,
                 CallOf<&Custodian::OnDisconnected>, CallOf<&Custodian::OnDied>,
                 CallOf<&Custodian::set_trusts_local_users>,
                 CallOf<&Custodian::OnProgress>, CallOf<&Custodian::OnUnread>,
                 CallOf<&Custodian::OnAnswer>, CallOf<&Custodian::OnNotice>,
                 CallOf<&Custodian::OnSession>, CallOf<&Custodian::BeginLeave>,
                 CallOf<&Custodian::Stay>, CallOf<&Custodian::OnTime>>;

// Makes the call, and returns a hash of the outputs that it has added.
uint64_t MakeCall(Custodian& custodian, CustodianCall&& call);

}  // namespace cachalot

#endif  // ENGINE_RECORD_CUSTODIAN_CALLS_H_
