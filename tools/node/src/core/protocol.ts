import type { Effect, ErrorCode } from "../errors.js";

/** No promise lasts longer. */
export const PROMISE_MAX_MS = 60_000;

export type Body = Record<string, unknown>;

export interface Order { reason: string; text: string }

export interface Report {
  outcome: "ok" | ErrorCode;
  effect?: Effect;
  text?: string;
  token?: string;
  valid_ms?: number;
  must_release?: Order;
}

export interface Grant extends Report {
  token: string;
  valid_ms: number;
  values?: string[];
  portable?: boolean;
  orders_writes?: boolean;
}

export interface Hello extends Report {
  id: string;
  name: string;
  cluster: string;
  cluster_name: string;
  ready: boolean;
  caller: string;
  scopes?: string[];
}

export interface Reply {
  status: number;
  body: Report;
}

export interface Identity { secret?: string; first_caller?: string }

export type Done<T = Report> = (result: T) => void;

/** Ends a call with this failure. */
export type GiveUp = (failure: Report) => void;

export const OK: Report = { outcome: "ok" };

export const failure = (outcome: ErrorCode, text: string): Report =>
  ({ outcome, text, effect: "refused" });

export const CLOSED = failure("closed", "the client was closed");

export const unknown = (report: Report): Report => ({ ...report, effect: "unknown" });

export const stopReasonOf = ({ reason, text }: Order): string => `${reason}: ${text}`;

export const isTransient = ({ status }: Reply): boolean =>
  status === 408 || status === 429 || status >= 500;

export const duration = (ms: number): string => `${Math.ceil(ms)}ms`;
