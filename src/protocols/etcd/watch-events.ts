/** Encodes a revision's events as WatchResponse bytes, once for all watches that receive the same events. */
import type { Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { KeyChange } from '../../core/machine/types.js';
import { type EventIn, WatchResponse, type WatchResponseIn } from '../../wire/proto/gen/etcd.js';
import { _mvccpb_Event_EventType as EventType } from '../../wire/proto/gen/mvccpb/Event.js';
import { keyValueOf } from './key-value.js';

/** The event types that a watch receives, and whether they include the previous key-value. */
export interface EventOptions {
  readonly puts: boolean;
  readonly deletes: boolean;
  readonly previous: boolean;
}

/** Events in operation order, encoded as fields of a WatchResponse. */
export interface EncodedEvents {
  readonly count: number;
  readonly bytes: Buffer;
  /** Caches the last message that was built from only these events. */
  told?: { readonly watch: string; readonly revision: Revision; readonly term: number; readonly message: Buffer };
}

const noEvents: EncodedEvents = { count: 0, bytes: Buffer.alloc(0) };
/** The number of changes encoded between two deadline checks. */
const stride = 64;

/**
 * Encodes the changes of one revision, either at once or incrementally, because reading previous versions may hit the
 * disk.
 */
export class EventEncoder {
  private readonly parts: Buffer[] = [];
  private position = 0;
  private count = 0;

  constructor(
    private readonly revision: Revision,
    private readonly changes: readonly KeyChange[],
    private readonly form: EventOptions,
  ) {}

  /** Returns undefined if the deadline passed before encoding finished. Call it again to continue. */
  encode(machine: StateMachine, until: number): EncodedEvents | undefined {
    const { changes, parts } = this;
    while (this.position < changes.length) {
      if (this.position > 0 && performance.now() >= until) return undefined;
      const events: EventIn[] = [];
      const end = Math.min(changes.length, this.position + stride);
      for (; this.position < end; this.position++) {
        const change = changes[this.position];
        if (change && this.wants(change)) events.push(this.eventOf(machine, change));
      }
      if (events.length > 0) parts.push(WatchResponse.encode({ events }));
      this.count += events.length;
    }
    const [first] = parts;
    if (!first) return noEvents;
    return { count: this.count, bytes: parts.length === 1 ? first : Buffer.concat(parts) };
  }

  private wants({ current }: KeyChange): boolean {
    return current.deleted ? this.form.deletes : this.form.puts;
  }

  private eventOf(machine: StateMachine, { current, previous }: KeyChange): EventIn {
    const event: EventIn = { kv: keyValueOf(current) };
    if (current.deleted) event.type = EventType.DELETE;
    // As in etcd, omit `prev_kv` if the previous version may have been compacted.
    if (this.form.previous && previous && this.revision > machine.compactedIn(current.key))
      event.prev_kv = keyValueOf(machine.read(previous));
    return event;
  }
}

/**
 * Caches encoded events by changes array, and then by event options. The watch dispatcher (WatchHub) passes the same
 * array to all watches of the same range.
 */
const encoded = new WeakMap<readonly KeyChange[], (EncodedEvents | undefined)[]>();

/** Encodes a small revision synchronously and caches the result. */
export function encodeEvents(
  machine: StateMachine,
  revision: Revision,
  changes: readonly KeyChange[],
  form: EventOptions,
): EncodedEvents {
  let forms = encoded.get(changes);
  if (!forms) {
    forms = [];
    encoded.set(changes, forms);
  }
  const number = (form.puts ? 1 : 0) + (form.deletes ? 2 : 0) + (form.previous ? 4 : 0);
  const known = forms[number];
  if (known) return known;
  const events = new EventEncoder(revision, changes, form).encode(machine, Number.POSITIVE_INFINITY) ?? noEvents;
  forms[number] = events;
  return events;
}

/** Builds a WatchResponse by concatenation. Protobuf allows fields in any order and merges repeated fields. */
export function messageOf(head: WatchResponseIn, events: readonly EncodedEvents[]): Buffer {
  return Buffer.concat([WatchResponse.encode(head), ...events.map(({ bytes }) => bytes)]);
}

/**
 * Builds the WatchResponse for a watch that has caught up, reusing the bytes of an identical response. Watches of one
 * key on different streams often have the same watch ID.
 */
export function sharedMessage(
  watch: string,
  revision: Revision,
  term: number,
  events: readonly EncodedEvents[],
  head: () => WatchResponseIn,
): Buffer {
  const only = events.length === 1 ? events[0] : undefined;
  const cached = only?.told;
  if (cached?.watch === watch && cached.revision === revision && cached.term === term) return cached.message;
  const message = messageOf(head(), events);
  if (only) only.told = { watch, revision, term, message };
  return message;
}

/**
 * Builds the WatchResponses for a watch with the `fragment` option. A response of limits.watchFragmentBytes or more is
 * split, and all parts but the last are flagged as fragments.
 */
export function fragmentsOf(head: WatchResponseIn, events: readonly EncodedEvents[]): Buffer[] {
  const message = messageOf(head, events);
  if (message.length < limits.watchFragmentBytes) return [message];
  const first = WatchResponse.encode({ ...head, fragment: true });
  const room = limits.watchFragmentBytes - first.length;
  const parts: Buffer[][] = [];
  let part: Buffer[] = [];
  let bytes = 0;
  for (const event of eventsIn(Buffer.concat(events.map((each) => each.bytes)))) {
    if (part.length > 0 && bytes + event.length >= room) {
      parts.push(part);
      part = [];
      bytes = 0;
    }
    part.push(event);
    bytes += event.length;
  }
  const messages = parts.map((each) => Buffer.concat([first, ...each]));
  messages.push(Buffer.concat([WatchResponse.encode(head), ...part]));
  return messages;
}

/** Yields each encoded event, including its tag and length. */
function* eventsIn(bytes: Buffer): Iterable<Buffer> {
  let start = 0;
  while (start < bytes.length) {
    // The tag is one byte, because the field number is below 16.
    let position = start + 1;
    let length = 0;
    let scale = 1;
    for (let more = true; more; scale *= 128) {
      const byte = bytes.readUInt8(position++);
      length += (byte & 0x7f) * scale;
      more = byte >= 0x80;
    }
    yield bytes.subarray(start, position + length);
    start = position + length;
  }
}
