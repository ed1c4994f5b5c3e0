#include "engine/wire/parts.h"

#include <algorithm>

namespace cachalot::codec {

wire::SessionId ToWire(const SessionId& id) {
  return {ToWire(id.node), id.number};
}

wire::Address ToWire(const Address& address) {
  return {flatbuffers::make_span(address.ip), address.port};
}

wire::Demand ToWire(const Demand& demand) {
  return {static_cast<wire::LockMode>(demand.mode), demand.permits,
          demand.takes};
}

SessionId ToSession(Reader& reader, const wire::SessionId* id) {
  if (id == nullptr) return {};
  return {.node = ToId<NodeId>(&id->node()),
          .number = reader.Number(id->number())};
}

Address ToAddress(const wire::Address* address) {
  Address result;
  if (address == nullptr) return result;
  std::copy_n(address->ip()->data(), result.ip.size(), result.ip.begin());
  result.port = address->port();
  return result;
}

Demand ToDemand(Reader& reader, const wire::Demand* demand) {
  if (demand == nullptr) return {};
  const Demand result = {.mode = static_cast<LockMode>(demand->mode()),
                         .permits = demand->permits(),
                         .takes = demand->takes()};
  return reader.Require(result.IsValid(), "demand") ? result : Demand();
}

}  // namespace cachalot::codec
