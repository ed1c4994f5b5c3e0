import type { ErrorCode } from "../errors.js";

export type Body = Record<string, unknown>;

export interface Report {
  outcome: "ok" | ErrorCode;
  effect?: string;
  text?: string;
  token?: string;
  valid_ms?: number;
  must_release?: { reason: string; text: string };
}

export interface Grant extends Report {
  token: string;
  values?: string[];
  orders_writes?: boolean;
}

export interface Hello extends Report {
  name: string;
  cluster: string;
  cluster_name: string;
  ready: boolean;
  caller: string;
}

export interface Reply {
  status: number;
  body: Report;
}

export const duration = (ms: number): string => `${Math.max(0, Math.ceil(ms))}ms`;
