import { createHash } from 'node:crypto';
import { asBuffer } from '../../base/bytes.js';
import { ReadyAnswer } from '../../server/http/ready-answer.js';
import type { Found } from './blocking.js';
import { indented } from './json-text.js';

/** What may differ between the answers to one question. */
export interface AnswerForm {
  readonly isPretty: boolean;
  /** Undefined: the endpoint tells none. */
  readonly consistency: string | undefined;
}

/** Stands in for a response while a blocking query waits, so that waiting does not keep the response in memory. */
export interface Fingerprint {
  readonly text: string;
}

/** Shorter bodies are compared directly, which is faster than hashing them. */
const minHashedLength = 1024;

interface Encoding extends AnswerForm {
  readonly knowsLeader: boolean;
  readonly answer: ReadyAnswer;
}

/** What was found, as it is sent: compared and encoded once, however many get it. */
export class EncodedAnswer {
  private readonly encodings: Encoding[] = [];
  private known: Fingerprint | undefined;

  constructor(readonly found: Found) {}

  get fingerprint(): Fingerprint {
    this.known ??= fingerprintOf(this.found);
    return this.known;
  }

  differsFrom(earlier: Fingerprint): boolean {
    return earlier.text !== this.fingerprint.text;
  }

  in(form: AnswerForm, knowsLeader: boolean): ReadyAnswer {
    const made = this.madeIn(form, knowsLeader);
    if (made) return made;
    const answer = encoded(this.found, form, knowsLeader);
    this.encodings.push({ ...form, knowsLeader, answer });
    return answer;
  }

  /** Undefined: nobody has had it in this form yet. */
  madeIn(form: AnswerForm, knowsLeader: boolean): ReadyAnswer | undefined {
    for (const made of this.encodings)
      if (made.isPretty === form.isPretty && made.consistency === form.consistency && made.knowsLeader === knowsLeader)
        return made.answer;
    return undefined;
  }
}

function encoded(found: Found, { isPretty, consistency }: AnswerForm, knowsLeader: boolean): ReadyAnswer {
  const { index, contentHash, body, status = 200 } = found;
  const isJson = typeof body === 'string' && status === 200;
  const headers = {
    ...(isJson && { 'content-type': 'application/json' }),
    ...(contentHash === undefined
      ? {
          'x-consul-index': String(Math.max(1, index)),
          'x-consul-knownleader': String(knowsLeader),
          'x-consul-lastcontact': '0',
        }
      : { 'x-consul-contenthash': contentHash }),
    ...(consistency !== undefined && { 'x-consul-effective-consistency': consistency }),
    ...found.headers,
  };
  const shown = isJson && isPretty ? indented(body) : body;
  return new ReadyAnswer(status, headers, typeof shown === 'string' ? Buffer.from(shown) : shown);
}

function fingerprintOf({ status = 200, body }: Found): Fingerprint {
  if (body.length >= minHashedLength)
    return { text: `${status}#${createHash('sha256').update(body).digest('base64')}` };
  return { text: `${status}=${typeof body === 'string' ? body : asBuffer(body).toString('latin1')}` };
}
