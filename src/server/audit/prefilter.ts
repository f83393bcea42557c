/** Rules out most of an audit log by its text, which is far cheaper than parsing it. See entry.ts for the format. */
import { prefixEnd } from '../../base/ranges.js';
import { parseNames } from '../../core/model/grant-text.js';
import type { ListAuditRequest } from '../../wire/proto/gen/quorate.js';
import { escaped } from './entry.js';

type TextTest = (text: string) => boolean;

const refusal = /"outcome":"(?!ok"|unknown")/;
/** A name that may be a range, or an escaped form of another name. */
const indirectName = /"name":"[^"%* \\]*[%* \\]/;
const entryTime = /^\{"time":"([^"]*)"/gm;

/** Returns a test for one or more lines. If it fails, none of them matches the request. */
export function prefilterOf({ who, what, refused, tokenName }: ListAuditRequest): TextTest {
  const tests: TextTest[] = [];
  if (who !== '') tests.push(containing(`${escaped(who)}"`));
  if (tokenName !== '') tests.push(containing(`"token":"${escaped(tokenName)}"`));
  if (refused) tests.push((text) => refusal.test(text));
  const start = startOfNames(what);
  if (start !== '') {
    const hasName = containing(`"name":"${start}`);
    tests.push((text) => hasName(text) || indirectName.test(text));
  }
  return (text) => tests.every((test) => test(text));
}

function containing(part: string): TextTest {
  return (text) => text.includes(part);
}

/** Returns the text that all the wanted names start with in a line. */
function startOfNames(what: string): string {
  const { key, end } = parseNames(what) ?? {};
  if (key === undefined) return '';
  if (end === undefined) return `${escaped(key)}"`;
  return end === prefixEnd(key) ? escaped(key) : '';
}

/** Whether the lines have entries, and all of them are older than this time. */
export function isAllBefore(text: string, sinceMs: number): boolean {
  if (sinceMs <= 0) return false;
  let hasEntries = false;
  for (const [, time = ''] of text.matchAll(entryTime)) {
    const atMs = Date.parse(time);
    if (atMs >= sinceMs) return false;
    hasEntries ||= atMs > 0;
  }
  return hasEntries;
}
