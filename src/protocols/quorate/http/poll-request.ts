/** Parses the query parameters with which an HTTP reader identifies itself as a consumer and reports its state. */
import * as z from 'zod';
import { parseJson } from '../../../base/json/parse-json.js';
import { limits } from '../../../base/limits.js';
import { durationHelp, parseDuration } from '../../../base/text/duration.js';
import type { DocumentName } from '../../../core/model/config-keys.js';
import { type Consumer, checkConsumer } from '../../../core/model/consumer.js';
import { invalidField } from '../../../core/model/validate.js';
import { type PollRequest, rejectionOf } from '../../../server/config/polling/pollers.js';
import { flagOf } from './conditional-read.js';
import { issueMessage } from './input.js';

export const pollParams = ['consumer', 'rejected', 'using', 'ttl', 'leaving'];

const text = z.string().default('');
/** The consumer identity that the QUORATE_CONSUMER environment variable holds, in JSON form. */
const Identity = z.strictObject({
  name: text,
  service: text,
  instance: text,
  zone: text,
  version: text,
  labels: z.record(z.string(), z.string()).default({}),
});

/**
 * Returns undefined if the reader is not a consumer.
 * @throws QuorateError INVALID_FIELD, INVALID_NAME
 */
export function pollRequestOf(
  query: URLSearchParams,
  ifNoneMatch: string,
  { namespace, key }: DocumentName,
): PollRequest | undefined {
  const identity = query.get('consumer');
  if (identity === null) {
    const stray = pollParams.find((name) => query.has(name));
    if (stray) throw invalidField(stray, 'requires the consumer parameter');
    return undefined;
  }
  const version = versionOf(/^(?:W\/)?"(\d+)"$/.exec(ifNoneMatch)?.[1]);
  // Ignoring a malformed ETag would make the consumer poll in a busy loop, without ever confirming a version.
  if (version === undefined && ifNoneMatch !== '')
    throw invalidField(
      'If-None-Match',
      'of a consumer must be the ETag of the last response with its quotes, such as "7"',
    );
  const reason = query.get('rejected');
  if (reason !== null && version === undefined)
    throw invalidField('rejected', 'requires If-None-Match with the ETag of the rejected version, such as "7"');
  if (reason === null && query.has('using')) throw invalidField('using', 'requires the rejected parameter');
  const using = versionOf(query.get('using')?.replace(/^"(.*)"$/, '$1') ?? '0');
  if (using === undefined) throw invalidField('using', 'must be a version number or an ETag');
  return {
    namespace,
    selection: `key ${key}`,
    selects: (each) => each === key,
    consumer: consumerOf(identity.trim()),
    cursor: version === undefined ? undefined : { version },
    rejection: reason === null ? undefined : rejectionOf(reason, using),
    isFirst: version === undefined && query.has('wait'),
    ttlMs: ttlOf(query.get('ttl')),
    isLeaving: flagOf(query, 'leaving'),
  };
}

function versionOf(tag = ''): number | undefined {
  return /^(?:0|[1-9]\d{0,9})$/.test(tag) ? Number(tag) : undefined;
}

/** @throws QuorateError INVALID_FIELD, INVALID_NAME */
export function consumerOf(identity: string): Consumer {
  const given = identity.startsWith('{') ? parseJson(identity) : { name: identity };
  if (given === undefined) throw invalidField('consumer', 'must be a name or a JSON object');
  const { data, error } = Identity.safeParse(given, { error: issueMessage });
  if (!data) {
    const [issue] = error.issues;
    throw invalidField(['consumer', ...(issue?.path ?? [])].join('.'), issue?.message ?? 'is not valid');
  }
  const consumer = { ...data, holds: [] };
  checkConsumer(consumer);
  return consumer;
}

function ttlOf(ttl: string | null): number {
  if (ttl === null) return limits.pollerTtlMs;
  const ms = parseDuration(ttl);
  if (ms !== undefined && ms >= 1_000 && ms <= limits.maxPollerTtlMs) return ms;
  throw invalidField('ttl', `must be ${durationHelp}, from 1 second to ${limits.maxPollerTtlMs / 60_000} minutes`);
}
