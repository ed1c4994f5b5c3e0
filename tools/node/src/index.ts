export { type Client, connect } from "./client.js";
export type { Leader, Leadership } from "./elections.js";
export { CachalotError, type Effect, type ErrorCode, LockLostError } from "./errors.js";
export type { Lock, LockHandle } from "./lock.js";
export type {
  AdoptOptions, CallOptions, CampaignOptions, ConnectOptions, LeadOptions, LockOptions, Mode,
  TicketOptions,
} from "./options.js";
export type { Change, Holder, LockEvent, LockState, LockSummary, PrefixEvent } from "./queries.js";
