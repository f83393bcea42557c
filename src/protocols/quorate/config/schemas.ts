/** `quorate.v1.SchemaService`. */

import { asBuffer } from '../../../base/bytes.js';
import { QuorateError } from '../../../base/errors.js';
import { since } from '../../../base/levels.js';
import { limits } from '../../../base/limits.js';
import { mergeAndCheck } from '../../../config/merge-and-check.js';
import { levelToMerge } from '../../../config/publish-request.js';
import { markSecrets } from '../../../config/seal.js';
import { setSchema } from '../../../config/set-schema.js';
import { current } from '../../../instances/range-query.js';
import { schemaNotFound } from '../../../machine/commands/put-schema.js';
import { asError } from '../../../machine/failure.js';
import { coveredBy, prefixOf, type SchemaName, schemaKey } from '../../../model/config-schema.js';
import { need } from '../../../model/grant.js';
import { needsOf, withKeptTypes } from '../../../model/publication.js';
import { checkConfigKey, checkConfigPrefix, checkNamespace, checkRequestId } from '../../../model/validate.js';
import type * as wire from '../../../proto/gen/quorate.js';
import { runAsync, waitForLevel } from '../../../server/async-call.js';
import { headerOf } from '../../../server/header.js';
import { atLevel } from '../../../server/level.js';
import type { UnaryCall } from '../../../server/unary-call.js';
import { publishRequestOf } from './publish.js';

export function onPutSchema(request: wire.PutSchemaRequest, call: UnaryCall<wire.PutSchemaResponseIn>): void {
  checkName(request);
  checkRequestId(request.requestId);
  const bytes = Buffer.byteLength(request.text);
  if (bytes > limits.schemaBytes)
    throw new QuorateError('SCHEMA_INVALID', `a schema of ${bytes} bytes must have at most ${limits.schemaBytes}`);
  call.require(coveredBy('write', request));
  runAsync(call, async () => {
    await waitForLevel(call, since.schemas);
    const revision = await setSchema(call, request);
    call.reply({ header: headerOf(call.replica, revision) });
  });
}

export function onDeleteSchema(request: wire.DeleteSchemaRequest, call: UnaryCall<wire.DeleteSchemaResponseIn>): void {
  const { namespace, pattern, requestId } = request;
  checkName(request);
  checkRequestId(requestId);
  call.require(coveredBy('write', request));
  atLevel(call, since.schemas, () =>
    call.submit({ kind: 'putSchema', namespace, pattern }, requestId, 'configPublish', (_, header) => ({ header })),
  );
}

export function onGetSchema(request: wire.GetSchemaRequest, call: UnaryCall<wire.GetSchemaResponseIn>): void {
  const { namespace, pattern } = request;
  checkName(request);
  call.require(need.some(coveredBy('read', request)));
  call.read(request.read, (machine) => {
    const found = current(machine, schemaKey(namespace, pattern));
    if (!found) throw asError(schemaNotFound(request));
    const schema = { namespace, pattern, text: asBuffer(found.value).toString(), revision: found.modRevision };
    call.reply({ header: headerOf(call.replica, machine.revision), schema });
  });
}

export function onListSchemas(request: wire.ListSchemasRequest, call: UnaryCall<wire.ListSchemasResponseIn>): void {
  const { namespace, key } = request;
  checkNamespace(namespace);
  if (key !== '') checkConfigKey(key);
  call.require(need.some(need.documents('read', namespace, '')));
  call.read(request.read, ({ rules, revision }) => {
    const schemas = (key === '' ? rules.schemasIn(namespace) : rules.schemasOf(request))
      .map((head) => ({ namespace, ...head }))
      .filter((name) => call.rights.allows(need.some(coveredBy('read', name))));
    call.reply({ header: headerOf(call.replica, revision), schemas });
  });
}

export function onCheck({ changes }: wire.CheckConfigRequest, call: UnaryCall<wire.CheckConfigResponseIn>): void {
  const requested = publishRequestOf({ changes, preconditions: [] });
  call.require(...needsOf(requested));
  const check = (): void =>
    call.readAt(undefined, ({ revision, level }) =>
      call.after(mergeAndCheck(call, markSecrets(call, withKeptTypes(requested, call.machine).changes)), ({ merged }) =>
        call.reply({ header: headerOf(call.replica, revision), merged, knowsMergeRules: level >= since.springMerge }),
      ),
    );
  // Clients conclude from the answer that no member will pass over either field.
  const isNew = requested.changes.some(
    ({ content }) => content !== 'delete' && (content.secret || content.part === 'own'),
  );
  atLevel(call, isNew ? Math.max(levelToMerge(requested.changes), since.secrets) : since.first, check);
}

function checkName({ namespace, pattern }: SchemaName): void {
  checkNamespace(namespace);
  const prefix = prefixOf(pattern);
  if ((prefix ?? pattern).includes('*'))
    throw new QuorateError('INVALID_KEY', 'pattern may have a * only at its end, as in web/*', { field: 'pattern' });
  if (prefix === undefined) checkConfigKey(pattern, 'pattern');
  else checkConfigPrefix(prefix, 'pattern');
}
