#include "engine/agent/ownership.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace cachalot {

bool MayUse(const Claimant& claimant, const Custody& custody) {
  const GrantTerms& terms = custody.terms;
  // A holder keeps its lock when it changes from a socket to a certificate.
  if (terms.secret != 0 && terms.secret == claimant.secret &&
      terms.holder != 0 && terms.holder == claimant.holder) {
    return true;
  }
  const bool borrows = claimant.may_borrow_secret && terms.secret != 0 &&
                       terms.secret == claimant.secret;
  if (claimant.is_trusted || borrows) return !terms.client.is_remote();
  return terms.client.principal == claimant.client.principal;
}

bool MayEnd(const Claimant& claimant, const Custody& custody,
            bool is_attached) {
  const GrantTerms& terms = custody.terms;
  if (terms.secret != 0) return terms.secret == claimant.secret;
  // A command takes its lock for a script, whose next command may release it.
  const bool is_of_library =
      terms.holder != 0 && terms.renewer == GrantTerms::Renewer::kHolder;
  return !is_of_library || !is_attached ||
         terms.client.process == claimant.client.process;
}

std::optional<Answer> FindByOwner(const CustodyTable& grants,
                                  const Claimant& claimant,
                                  absl::string_view key,
                                  absl::string_view owner,
                                  FencingToken& token) {
  if (owner.empty()) {
    return Answer{.outcome = Outcome::kInvalid,
                  .text =
                      "only the holder can renew or release a lock: pass "
                      "the token or the owner"};
  }
  std::string text = absl::StrCat(
      "not held, or not acquired through this agent by this client for owner "
      "\"",
      owner, "\": pass the lock's token");
  for (const Custody* const custody : grants.FindOwned(key)) {
    if (!MayUse(claimant, *custody)) continue;
    if (custody->owner != owner) {
      text = absl::StrCat("held in this process by owner \"", custody->owner,
                          "\", not by \"", owner,
                          "\": pass the lock's token or that owner");
    } else if (custody->terms.client.machine != claimant.client.machine) {
      // Replicas share a certificate and an owner. One whose lock has expired
      // must not release or renew that of the next.
      text = "the lock was acquired from another machine: pass its token";
    } else {
      token = custody->token;
      return std::nullopt;
    }
  }
  return Answer{.outcome = Outcome::kNotHeld, .text = std::move(text)};
}

}  // namespace cachalot
