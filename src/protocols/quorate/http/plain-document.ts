import { configKey } from '../../../core/model/config-keys.js';
import { need } from '../../../core/model/grant.js';
import { isSecret } from '../../../core/model/secret.js';
import { checkConfigKey, checkNamespace } from '../../../core/model/validate.js';
import type { HttpCall } from '../../../server/http/http-call.js';
import { notFound } from '../config/config.js';
import { ConditionalRead, checkQuery } from './conditional-read.js';

/** Matches content types that are safe to send in an HTTP header. */
const mediaType = /^[\w.+-]+\/[\w.+-]+(?:;[\x20-\x7e]*)?$/;

/** `GET /api/v1/config/NAMESPACE/KEY`: returns a document's raw bytes as published. */
export function onDocument(call: HttpCall): void {
  const { namespace = '', key = '' } = call.values;
  checkNamespace(namespace);
  checkConfigKey(key);
  checkQuery(call.query, []);
  call.require(need.document('read', namespace, key));
  const missing = notFound(namespace, key);
  new ConditionalRead(call, { key: configKey(namespace, key), end: undefined }, missing, (machine, found) => {
    const document = machine.config(namespace, key);
    if (!document) return found(undefined);
    const { version, contentType } = document;
    if (isSecret(document)) call.require(need.document('secrets', namespace, key));
    const type = mediaType.test(contentType) ? contentType : 'application/octet-stream';
    // Prevents stored XSS: a document's author must not be able to access the cluster through a viewer's browser.
    const asData = { 'content-security-policy': 'sandbox', 'x-content-type-options': 'nosniff' };
    const headers = { 'content-type': type, ...asData, ...(isSecret(document) && { 'cache-control': 'no-store' }) };
    found({ tag: String(version), headers, body: call.keyring.open(document) });
  }).run();
}
