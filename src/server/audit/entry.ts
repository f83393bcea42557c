/** The fields of an audit entry and their serialization as ASCII-only JSON, built from precomputed fragments. */

import type { Reason } from '../../base/errors.js';
import type { JwtSubject } from '../../core/model/users.js';

export interface Who extends JwtSubject {
  readonly user?: string | undefined;
  /** How the caller authenticated. `invalid`: the credentials were rejected. `local`: over the host's local socket. */
  readonly via:
    | 'password'
    | 'token'
    | 'jwt'
    | 'sso'
    | 'certificate'
    | 'access-key'
    | 'sasl'
    | 'join-file'
    | 'anonymous'
    | 'invalid'
    | 'local'
    | 'member';
  /** The name of the token, or of the rule that the JWT matched. With `invalid`, it has expired or is `revoked`. */
  readonly token?: string | undefined;
  readonly revoked?: true | undefined;
  readonly from?: string | undefined;
  readonly protocol?: string;
  readonly call?: string;
}

export interface Action {
  /** A fixed string such as `key put`. It is written without escaping. */
  readonly action: string;
  /** The resource name, in the syntax of grants (see namesText). */
  readonly name?: string | undefined;
  readonly detail?: string | undefined;
}

/** `unknown` means that the command was proposed but this member never saw its outcome. */
export type AuditOutcome = 'ok' | 'unknown' | Reason;

/** The caller behind an action, with the JSON fields common to all of its entries precomputed. */
export class Actor {
  readonly fields: string;

  constructor(
    readonly member: string,
    readonly who: Who,
  ) {
    this.fields = flat(ascii(JSON.stringify({ member, ...who })).slice(1, -1), ',"action":"');
  }
}

/**
 * Serializes an entry without its timestamp, which LineBuffer prepends.
 * @param count the number of occurrences
 */
export function entryText(actor: Actor, what: Action, outcome: AuditOutcome, revision = 0, count = 1): string {
  let text = actor.fields + what.action;
  if (what.name !== undefined) text += `","name":"${escaped(what.name)}`;
  if (what.detail !== undefined) text += `","detail":"${escaped(what.detail)}`;
  if (outcome === 'ok' && revision > 0) return text + endAt(revision);
  return `${text}","outcome":"${outcome}"${count > 1 ? `,"count":${count}` : ''}}\n`;
}

const okAt = '","outcome":"ok","revision":';
const lastDigits = Array.from({ length: 1_000 }, (_, digits) => `${String(digits).padStart(3, '0')}}\n`);
let lastThousands = 0;
let firstDigits = '';

/**
 * Formats the end of an entry from cached digit strings. Every revision is a new number, which V8 is slow to format.
 */
function endAt(revision: number): string {
  const thousands = Math.floor(revision / 1_000);
  if (thousands === 0) return `${okAt}${revision}}\n`;
  if (thousands !== lastThousands) firstDigits = flat(okAt, String(thousands));
  lastThousands = thousands;
  return firstDigits + lastDigits[revision % 1_000];
}

/** Builds a flat string. `+` would build a rope that V8 traverses again for every entry. */
function flat(...parts: string[]): string {
  return parts.join('');
}

/** The timestamp prefix of an entry. The date is formatted at most once per second. */
export class TimeField {
  private ms = 0;
  private second = 0;
  private ofSecond = '';
  private text = '';

  at(ms: number): string {
    if (ms === this.ms) return this.text;
    const second = Math.floor(ms / 1_000);
    if (second !== this.second) this.ofSecond = `{"time":"${new Date(ms).toISOString().slice(0, -4)}`;
    this.ms = ms;
    this.second = second;
    this.text = flat(this.ofSecond, String(ms % 1_000).padStart(3, '0'), 'Z",');
    return this.text;
  }
}

const needsEscape = /[^ !#-[\]-~]/;

/** Returns a string as an entry has it between the quotes. */
export function escaped(text: string): string {
  return needsEscape.test(text) ? ascii(JSON.stringify(text)).slice(1, -1) : text;
}

function ascii(json: string): string {
  return json.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
