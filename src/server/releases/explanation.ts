/** Keeps the analysis' own words apart from outside error text, which not every reader of a release may see. */
import { type Message, message, quoting } from '../../core/model/messages/message.js';

export interface Explanation {
  readonly why: string;
  /** The text of a consumer or of Prometheus, which may quote a document. */
  readonly detail?: string | undefined;
}

/** Returns the first explanation that is not empty. */
export function firstOf(candidates: readonly (Explanation | string | undefined)[]): Explanation | undefined {
  const first = candidates.find(Boolean);
  return typeof first === 'string' ? { why: first } : first;
}

export function storedForm({ why, detail }: Explanation): Message {
  const own = message('finding', why);
  return detail === undefined ? own : quoting(own, detail);
}

export function joined({ why, detail }: Explanation = { why: '' }): string {
  return detail === undefined ? why : `${why} (${detail})`;
}

/** Separates the two parts of an explanation that an older leader has stored as one text. */
export function separated({ why, detail }: Explanation): Explanation {
  const at = detail === undefined ? why.indexOf(' (') : -1;
  return at < 0 ? { why, detail } : { why: why.slice(0, at), detail: why.slice(at + 2).replace(/\)$/, '') };
}
