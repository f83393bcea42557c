import { QuorateError } from '../../../base/errors.js';
import { prefixRange } from '../../../base/ranges.js';
import { type ConfigVersion, configKey, type DocumentName } from '../../../core/model/config-keys.js';
import { need } from '../../../core/model/grant.js';
import { releasePrefix } from '../../../core/model/releases/release.js';
import { isSecret } from '../../../core/model/secret.js';
import { checkConfigKey, checkNamespace } from '../../../core/model/validate.js';
import type { OriginCheck } from '../../../net/http/origin-check.js';
import type { PollRequest } from '../../../server/config/polling/pollers.js';
import type { HttpCall } from '../../../server/http/http-call.js';
import { servedFinder } from '../../../server/releases/served-version.js';
import { notFound } from '../config/config.js';
import { ConditionalRead, checkQuery, type Found, ifNoneMatchOf } from './conditional-read.js';
import { errorResponse } from './json-transport.js';
import { pollParams, pollRequestOf } from './poll-request.js';

/** Matches content types that are safe to send in an HTTP header. */
const mediaType = /^[\w.+-]+\/[\w.+-]+(?:;[\x20-\x7e]*)?$/;

/** `GET /api/v1/config/NAMESPACE/KEY`: returns a document's raw bytes as published. */
export function onDocument(call: HttpCall, originCheck: OriginCheck): void {
  const { namespace = '', key = '' } = call.values;
  checkNamespace(namespace);
  checkConfigKey(key);
  checkQuery(call.query, pollParams);
  const poll = pollRequestOf(call.query, ifNoneMatchOf(call), { namespace, key });
  if (poll && originCheck.isLinkedFromElsewhere(call.request))
    throw new QuorateError('PERMISSION_DENIED', 'a cross-site link cannot act as a consumer');
  call.require(need.document('read', namespace, key));
  if (poll) readAsConsumer(call, { namespace, key }, poll);
  else readStable(call, { namespace, key });
}

function readStable(call: HttpCall, { namespace, key }: DocumentName): void {
  const ranges = [{ key: configKey(namespace, key), end: undefined }];
  new ConditionalRead(call, ranges, notFound(namespace, key), (machine, found) => {
    const document = machine.config(namespace, key);
    found(document && contentOf(call, document));
  }).run();
}

function readAsConsumer(call: HttpCall, { namespace, key }: DocumentName, poll: PollRequest): void {
  const ranges = [{ key: configKey(namespace, key), end: undefined }, prefixRange(releasePrefix(namespace))];
  const read = new ConditionalRead(call, ranges, undefined, (machine, found) => {
    const served = servedFinder(machine, { namespace, key })(poll.consumer);
    const document = served?.deleted ? undefined : served;
    const version = served?.version ?? 0;
    // A 404 has an ETag too, so that the consumer can confirm or reject a deletion like any other version.
    const content = document
      ? contentOf(call, document)
      : {
          body: '',
          ...errorResponse(notFound(namespace, key)),
          tag: tagOf(call, { namespace, key }, version),
          isMissing: true,
        };
    // Count the version as applied at once if no confirming poll will follow: the request has no cursor, and is either
    // a one-time read or for a missing document.
    poller?.deliver({ version }, !poll.cursor && !(document && call.query.has('wait')));
    found(content);
  });
  // Track only GET requests as consumer polls, because a HEAD request does not deliver the document.
  const isTracked = call.request.method === 'GET';
  // A consumer may keep polling without an ETag while the document is missing.
  const isFirst = poll.isFirst && call.machine.documents.currentVersion(namespace, key) > 0;
  const poller = isTracked ? call.pollers.track(call, { ...withVersions(call, key, poll), isFirst }) : undefined;
  read.run();
}

function contentOf(call: HttpCall, document: ConfigVersion): Found {
  const { namespace, key, version, contentType } = document;
  if (isSecret(document)) call.require(need.document('secrets', namespace, key));
  const type = mediaType.test(contentType) ? contentType : 'application/octet-stream';
  // Prevents stored XSS: a document's author must not be able to access the cluster through a viewer's browser.
  const asData = { 'content-security-policy': 'sandbox', 'x-content-type-options': 'nosniff' };
  const headers = { 'content-type': type, ...asData, ...(isSecret(document) && { 'cache-control': 'no-store' }) };
  // A rebuilt cluster reuses version numbers. The time lets a reader notice that its ETag now means other content.
  const tag = tagOf(call, document, version);
  return { tag, modifiedAtMs: document.publishedAtMs, headers, body: call.keyring.open(document) };
}

function tagOf({ machine }: HttpCall, { namespace, key }: DocumentName, version: number): string {
  return String(machine.documents.tagOf(namespace, key, version));
}

/** Converts the ETags in a poll to versions. One from an abandoned era confirms and rejects nothing. */
function withVersions({ machine }: HttpCall, key: string, poll: PollRequest): PollRequest {
  const { namespace, cursor, rejection } = poll;
  if (!cursor || !('version' in cursor)) return poll;
  const versionOf = (tag: number) => machine.documents.versionOfTag(namespace, key, tag);
  const version = versionOf(cursor.version);
  if (version === undefined) return { ...poll, cursor: undefined, rejection: undefined };
  // `using` may be a version or an ETag.
  const using = rejection && { ...rejection, version: versionOf(rejection.version) ?? rejection.version };
  return { ...poll, cursor: { version }, rejection: using };
}
