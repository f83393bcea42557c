/** `quorate.v1.SchemaService`. */

import { asBuffer } from '../../../base/bytes.js';
import { QuorateError } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import { schemaNotFound } from '../../../core/machine/commands/put-schema.js';
import { asError } from '../../../core/machine/failure.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { checkPattern, coveredBy, type SchemaName, schemaKey } from '../../../core/model/config-schema.js';
import { need } from '../../../core/model/grant.js';
import { requiredPermissions, withKeptTypes } from '../../../core/model/publication.js';
import { checkConfigKey, checkNamespace, checkRequestId } from '../../../core/model/validate.js';
import { runAsync } from '../../../server/call/async-call.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { markSecrets } from '../../../server/config/encrypt.js';
import { mergeAndCheck } from '../../../server/config/merge-and-check.js';
import { setSchema } from '../../../server/config/set-schema.js';
import type * as wire from '../../../wire/proto/gen/quorate.js';
import { publishRequestOf } from './publish.js';

export function onPutSchema(request: wire.PutSchemaRequest, call: UnaryCall<wire.PutSchemaResponseIn>): void {
  checkName(request);
  checkRequestId(request.requestId);
  const bytes = Buffer.byteLength(request.text);
  if (bytes > limits.schemaBytes)
    throw new QuorateError('SCHEMA_INVALID', `schema size is ${bytes} bytes; the limit is ${limits.schemaBytes}`);
  call.require(coveredBy('write', request));
  runAsync(call, async () => {
    const revision = await setSchema(call, request);
    call.reply({ header: headerOf(call.replica, revision) });
  });
}

export function onDeleteSchema(request: wire.DeleteSchemaRequest, call: UnaryCall<wire.DeleteSchemaResponseIn>): void {
  const { namespace, pattern, requestId } = request;
  checkName(request);
  checkRequestId(requestId);
  call.require(coveredBy('write', request));
  call.executeAndReply({ kind: 'putSchema', namespace, pattern }, requestId, 'configPublish', (_, header) => ({
    header,
  }));
}

export function onGetSchema(request: wire.GetSchemaRequest, call: UnaryCall<wire.GetSchemaResponseIn>): void {
  const { namespace, pattern } = request;
  checkName(request);
  call.require(need.some(coveredBy('read', request)));
  call.read(request.read, (machine) => {
    const found = currentVersion(machine, schemaKey(namespace, pattern));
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
      .filter((name) => call.permissions.allows(need.some(coveredBy('read', name))));
    call.reply({ header: headerOf(call.replica, revision), schemas });
  });
}

export function onCheck({ changes }: wire.CheckConfigRequest, call: UnaryCall<wire.CheckConfigResponseIn>): void {
  const requested = publishRequestOf({ changes, preconditions: [] });
  call.require(...requiredPermissions(requested));
  call.readAt(undefined, ({ revision }) =>
    call.after(mergeAndCheck(call, markSecrets(call, withKeptTypes(requested, call.machine).changes)), ({ merged }) =>
      call.reply({ header: headerOf(call.replica, revision), merged, knowsMergeRules: true }),
    ),
  );
}

function checkName({ namespace, pattern }: SchemaName): void {
  checkNamespace(namespace);
  checkPattern(pattern, 'pattern');
}
