/**
 * Who says what of an instance's status. The owner says it, with its registration or later by its lease; an operator marks the instance, and his mark stays
 * through all that the owner does. The worse of the two counts. Who does not tell which of them he is changes what counts, unless a mark is worse.
 */
import { defaultStatus } from '../../model/instance-status.js';
import { type JsonObject, objectBytes, parseObject } from './json-object.js';

/** What an operator has set, as the instance and the record of the mark have it; the names are those of registry.proto. */
export interface StatusMark {
  readonly status: string;
  readonly reason?: string | undefined;
  readonly operatorName: string;
  readonly setAtMs?: string | undefined;
}

interface Word {
  readonly status: unknown;
  readonly reason: unknown;
}

/** Fields of the JSON of an instance that follow from the words; those that are undefined are left out. */
type StatusFields = Readonly<
  Record<'status' | 'statusReason' | 'statusChangedAtMs' | 'mark' | 'ownStatus' | 'ownStatusReason', unknown>
>;

const UP: Word = { status: defaultStatus, reason: undefined };
const fromBest: readonly unknown[] = ['UP', 'STARTING', 'DRAINING', 'DOWN'];

/** Of a registration. `known`: what it replaces; who says the same again keeps reason and time. */
export function registeredStatus(
  instance: JsonObject,
  known: JsonObject | undefined,
  mark: StatusMark | undefined,
): StatusFields {
  const status = instance.status ?? UP.status;
  const said = { status, reason: known === undefined ? undefined : reasonFor(known, status) };
  return settled(known, said, said, mark, instance.registeredAtMs);
}

/** Undefined: what is registered is not a JSON object. */
export function withWord(
  json: Uint8Array,
  by: 'owner' | 'anybody',
  status: string,
  reason: string,
  atMs: number,
): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined) return undefined;
  const said = { status, reason: reason || undefined };
  return objectBytes(instance, settled(instance, said, by === 'owner' ? said : UP, markIn(instance), String(atMs)));
}

/** With the mark of an operator, or without one: then the owner's own word counts again. Undefined: as withWord. */
export function withMark(json: Uint8Array, mark: StatusMark | undefined, atMs: number): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined) return undefined;
  const own = instance.ownStatus === undefined ? UP : { status: instance.ownStatus, reason: instance.ownStatusReason };
  return objectBytes(instance, settled(instance, own, own, mark, String(atMs)));
}

/** The bytes of the record that outlives the instance. */
export function markJson(mark: StatusMark): Uint8Array {
  return Buffer.from(JSON.stringify(mark));
}

export function parseMark(json: Uint8Array): StatusMark | undefined {
  return markIn({ mark: parseObject(json) });
}

function markIn({ mark }: JsonObject): StatusMark | undefined {
  return mark as StatusMark | undefined;
}

function settled(
  before: JsonObject | undefined,
  said: Word,
  own: Word,
  mark: StatusMark | undefined,
  at: unknown,
): StatusFields {
  const { status, reason }: Word =
    mark !== undefined && fromBest.indexOf(mark.status) >= fromBest.indexOf(said.status)
      ? { status: mark.status, reason: mark.reason }
      : said;
  const isOwn = own.status !== UP.status;
  return {
    status,
    statusReason: reason,
    statusChangedAtMs:
      before !== undefined && before.status === status ? (before.statusChangedAtMs ?? before.registeredAtMs) : at,
    mark,
    ownStatus: isOwn ? own.status : undefined,
    ownStatusReason: isOwn ? own.reason : undefined,
  };
}

/** Why the owner of a known instance has said this status, if it was he and the same. */
function reasonFor(known: JsonObject, status: unknown): unknown {
  if (known.ownStatus !== undefined || known.mark !== undefined)
    return known.ownStatus === status ? known.ownStatusReason : undefined;
  return known.status === status ? known.statusReason : undefined;
}
