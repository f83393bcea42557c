/** One side of a comparison: where each host sends its requests, and which token each caller uses. */
import type { Server } from '../server.js';

export const hosts = ['a', 'b'] as const;
export type Host = (typeof hosts)[number];

/** `narrow` may write the service `web` and the keys below `r/a`; `broad` may write all services, nodes and keys. */
export const callers = ['admin', 'broad', 'narrow', 'unknown', 'anonymous'] as const;
export type Caller = (typeof callers)[number];

export type Endpoint = Pick<Server, 'url' | 'settled'>;

/** A deployment whose `url` is the endpoint of host a. */
export interface Deployment extends Server {
  readonly secondHost?: Endpoint;
  /** Undefined without ACLs. */
  readonly tokens?: Readonly<Partial<Record<Caller, string>>> | undefined;
}
