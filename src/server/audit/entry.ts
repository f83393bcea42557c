/** What a line of the audit says, and how it is written: as JSON in ASCII, from pieces that are made once. */
import type { Reason } from '../../base/errors.js';

export interface Who {
  readonly user?: string | undefined;
  /** `invalid`: what was shown proves nothing. `local`: over the socket of the machine. */
  readonly via: 'password' | 'token' | 'certificate' | 'anonymous' | 'invalid' | 'local' | 'member';
  /** Its name. */
  readonly token?: string | undefined;
  readonly from?: string | undefined;
  readonly protocol?: string;
  readonly call?: string;
}

export interface Action {
  /** Words of ours, such as `key put`: they are written without escaping. */
  readonly action: string;
  /** As in grants: see namesText. */
  readonly name?: string | undefined;
  readonly detail?: string | undefined;
}

/** `unknown`: it was proposed, and this member has not seen what became of it. */
export type AuditOutcome = 'ok' | 'unknown' | Reason;

/** Who acts, with the fields that all their lines share. */
export class Actor {
  readonly fields: string;

  constructor(
    readonly member: string,
    readonly who: Who,
  ) {
    this.fields = flat(ascii(JSON.stringify({ member, ...who })).slice(1, -1), ',"action":"');
  }
}

/** A line without its time, which the log puts in front. @param count how often it has happened */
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

/** Each revision is a number that V8 has not formatted before, which is slow. */
function endAt(revision: number): string {
  const thousands = Math.floor(revision / 1_000);
  if (thousands === 0) return `${okAt}${revision}}\n`;
  if (thousands !== lastThousands) firstDigits = flat(okAt, String(thousands));
  lastThousands = thousands;
  return firstDigits + lastDigits[revision % 1_000];
}

/** Unlike +, which makes a tree that every line would walk again. */
function flat(...parts: string[]): string {
  return parts.join('');
}

/** How lines begin. A date is formatted once a second. */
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

function escaped(text: string): string {
  return needsEscape.test(text) ? ascii(JSON.stringify(text)).slice(1, -1) : text;
}

function ascii(json: string): string {
  return json.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
