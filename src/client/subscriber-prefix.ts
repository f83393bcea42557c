import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';

/** Tells people where a subscriber is; the random part differs between clients. */
export function subscriberPrefix(): string {
  const host = hostname().replace(/[^A-Za-z0-9._-]/g, '-');
  return `${host.slice(0, 64)}:${process.pid}:${randomBytes(4).toString('hex')}:`;
}
