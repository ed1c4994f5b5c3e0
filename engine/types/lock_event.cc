#include "engine/types/lock_event.h"

namespace cachalot {

const char* LockEventName(LockEvent::Kind kind) {
  switch (kind) {
    case LockEvent::Kind::kGranted:
      return "granted";
    case LockEvent::Kind::kWanted:
      return "wanted";
    case LockEvent::Kind::kGaveUp:
      return "gave-up";
    case LockEvent::Kind::kDelayEnded:
      return "delay-ended";
    case LockEvent::Kind::kRevoked:
      return "revoked";
    case LockEvent::Kind::kValueSet:
      return "value-set";
    case LockEvent::Kind::kReleased:
      return "released";
    case LockEvent::Kind::kLost:
      return "lost";
    case LockEvent::Kind::kExpired:
      return "expired";
    case LockEvent::Kind::kSessionEnded:
      return "session-ended";
  }
  return "?";
}

}  // namespace cachalot
