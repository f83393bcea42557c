/** Follows the connection attempts of fetch(), because the error of a timeout does not say how far the request got. */
import { subscribe } from 'node:diagnostics_channel';

/** A caller that gives a connection less time than this has learned nothing about the instance. */
const minConnectMs = 100;

/** The pending attempts since each host's last connection. */
const byHost = new Map<string, { count: number; readonly since: number }>();
let isTracing = false;

export function traceConnectAttempts(): void {
  if (isTracing) return;
  isTracing = true;
  on('beforeConnect', (host) => {
    const pending = byHost.get(host) ?? { count: 0, since: performance.now() };
    pending.count++;
    byHost.set(host, pending);
  });
  on('connected', (host) => byHost.delete(host));
  on('connectError', (host) => {
    const pending = byHost.get(host);
    if (pending && --pending.count === 0) byHost.delete(host);
  });
}

export function isStuckConnecting(url: string): boolean {
  const pending = byHost.get(new URL(url).host);
  return pending !== undefined && performance.now() - pending.since >= minConnectMs;
}

function on(event: string, listener: (host: string) => void): void {
  subscribe(`undici:client:${event}`, (message) => listener(String(Object(message).connectParams?.host)));
}
