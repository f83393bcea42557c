/** Whether this tab follows the cluster, and what it hears. */
import { Store, useStore } from './store.js';
import { renewMs, type StreamEvent, silenceMs, type ToTab } from './stream-messages.js';
import { StreamPort } from './stream-port.js';

const hiddenMs = 60_000;
/** The first view goes before the start of a worker. Nothing is missed: the stream begins with a `reset`. */
const firstViewMs = 250;

/** The person holds the page still. */
export const held = new Store(false);
/** When the member was last heard, if that is too long ago. */
export const lostSince = new Store<number | undefined>(undefined);
/** When a broken stream is tried again, by the browser's clock. */
export const retryAt = new Store(0);
/** The time of what is shown, by the member's clock: the browser's may be wrong. */
export const now = new Store(Date.now());
/** Counts this tab's own writes, whose results are shown at once. */
export const writes = new Store(0);

const listeners = new Set<(event: StreamEvent) => void>();
let port: StreamPort | undefined;
let revision: number | undefined;
let portSpoke = false;
let silence: ReturnType<typeof setTimeout> | undefined;
let renewing: ReturnType<typeof setInterval> | undefined;

/** @returns what ends it */
export function onEvent(listener: (event: StreamEvent) => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

export function useNotLive(): boolean {
  return useStore(lostSince) !== undefined;
}

export function reopenStream(): void {
  port?.send({ name: 'reopen' });
}

/** @returns what ends it */
export function followStream(): () => void {
  const look = () => {
    clearTimeout(timer);
    // Streams of their own would soon take all of the browser's connections.
    if (document.hidden) timer = setTimeout(leave, port?.isShared ? hiddenMs : 0);
    else follow();
  };
  let timer = setTimeout(look, firstViewMs);
  const listening = new AbortController();
  const { signal } = listening;
  document.addEventListener('visibilitychange', look, { signal });
  addEventListener('pageshow', ({ persisted }) => persisted && look(), { signal });
  addEventListener('pagehide', leave, { signal });
  return () => {
    listening.abort();
    clearTimeout(timer);
    leave();
    revision = undefined;
    lostSince.set(undefined);
    held.set(false);
  };
}

function follow(): void {
  if (port) return;
  connect();
  expectWord();
  renewing = setInterval(() => {
    // A worker tells even of a broken stream: one that says nothing has died.
    if (portSpoke) port?.send({ name: 'follow', after: revision });
    else connect();
    portSpoke = false;
  }, renewMs);
}

function connect(): void {
  port?.close();
  port = new StreamPort(heard);
  port.send({ name: 'follow', after: revision });
}

function leave(): void {
  clearTimeout(silence);
  clearInterval(renewing);
  port?.close();
  port = undefined;
}

function heard(message: ToTab): void {
  portSpoke = true;
  if (message.name === 'broken') {
    retryAt.set(message.retryAt);
    return;
  }
  revision = message.resumeAfter;
  if (message.name !== 'end') {
    lostSince.set(undefined);
    expectWord();
  }
  for (const listener of [...listeners]) listener(message);
}

function expectWord(): void {
  clearTimeout(silence);
  silence = setTimeout(() => lostSince.set(now.value), silenceMs);
}
