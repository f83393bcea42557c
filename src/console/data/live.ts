/** This tab's connection to the event stream, and its live or paused state. */
import { catchUp, markOutdated } from './catch-up.js';
import { Store, useStore } from './store.js';
import { idleTimeoutMs, renewMs, type StreamEvent, type ToTab } from './stream-messages.js';
import { StreamPort } from './stream-port.js';

const hiddenMs = 60_000;
/**
 * Delays starting the event stream's worker until the first view has rendered. No changes are missed, because the
 * stream starts with a `reset` event, which makes views reload.
 */
const firstViewMs = 250;

/** True while the user has paused live updates. */
export const paused = new Store(false);
/** The time of the last update if the connection is lost; otherwise undefined. */
export const lostSince = new Store<number | undefined>(undefined);
/** When the broken stream will be retried, by the browser's clock. */
export const retryAt = new Store(0);
/** The time of the displayed data. Uses the member's clock, because the browser's may be wrong. */
export const now = new Store(Date.now());
/** Counts this tab's writes, so that views can refresh immediately after each one. */
export const writes = new Store(0);

const listeners = new Set<(event: StreamEvent) => void>();
let port: StreamPort | undefined;
let revision: number | undefined;
let portResponded = false;
let idleTimer: ReturnType<typeof setTimeout> | undefined;
let renewing: ReturnType<typeof setInterval> | undefined;

/** Adds a stream event listener. Returns a function that removes it. */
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

/** Subscribes to the event stream while the tab is visible. Returns a function that stops it. */
export function followStream(): () => void {
  const onVisibilityChange = () => {
    clearTimeout(timer);
    // Without a shared worker, disconnect hidden tabs immediately, or they would use up the browser's connection limit.
    if (document.hidden) timer = setTimeout(leave, port?.isShared ? hiddenMs : 0);
    else follow();
  };
  let timer = setTimeout(onVisibilityChange, firstViewMs);
  const listening = new AbortController();
  const { signal } = listening;
  document.addEventListener('visibilitychange', onVisibilityChange, { signal });
  addEventListener('pageshow', ({ persisted }) => persisted && onVisibilityChange(), { signal });
  addEventListener('pagehide', leave, { signal });
  return () => {
    listening.abort();
    clearTimeout(timer);
    leave();
    revision = undefined;
    lostSince.set(undefined);
    paused.set(false);
  };
}

function follow(): void {
  if (port) return;
  connect();
  resetIdleTimer();
  renewing = setInterval(() => {
    // A running worker always responds, even if its event stream is broken. No response means that it has died, so
    // reconnect.
    if (portResponded) port?.send({ name: 'follow', after: revision });
    else connect();
    portResponded = false;
  }, renewMs);
}

function connect(): void {
  port?.close();
  port = new StreamPort(onMessage);
  port.send({ name: 'follow', after: revision });
}

function leave(): void {
  if (port) markOutdated();
  clearTimeout(idleTimer);
  clearInterval(renewing);
  port?.close();
  port = undefined;
}

function onMessage(message: ToTab): void {
  portResponded = true;
  if (message.name === 'broken') {
    markOutdated();
    retryAt.set(message.retryAt);
    return;
  }
  revision = message.resumeAfter;
  if (message.name !== 'end') {
    lostSince.set(undefined);
    resetIdleTimer();
  }
  for (const listener of [...listeners]) listener(message);
  if (message.name === 'heartbeat' && !paused.value) void catchUp();
}

function resetIdleTimer(): void {
  clearTimeout(idleTimer);
  idleTimer = setTimeout(() => {
    markOutdated();
    lostSince.set(now.value);
  }, idleTimeoutMs);
}
