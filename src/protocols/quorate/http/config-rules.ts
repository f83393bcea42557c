import { present } from '../../../base/assert.js';
import { need } from '../../../core/model/grant.js';
import { checkConfigKey, checkNamespace } from '../../../core/model/validate.js';
import { ownerOf } from '../../../server/config/owner.js';
import type { NamespaceSettings, SchemaSummary } from '../../../wire/http/config-rules.js';
import { configService, type NamespaceResponse, schemaService } from '../../../wire/proto/gen/quorate.js';
import { parts } from '../../../wire/proto/parts.js';
import { onGetNamespace, onPutNamespace } from '../config/namespace-settings.js';
import { onRemoveNamespace } from '../config/remove-namespace.js';
import { onCheck, onDeleteSchema, onGetSchema, onListSchemas, onPutSchema } from '../config/schemas.js';
import { onGetSource } from '../config/source.js';
import { bytesFrom, mergedJson, readOf, written } from './fields.js';
import { json, native, type RouteHandlers } from './router.js';

export const configRuleRoutes = {
  'GET /schemas/{namespace}': native(schemaService.list, onListSchemas, withRead, ({ schemas }) => ({
    schemas: schemas.map(summaryOf),
  })),
  'GET /schemas/{namespace}/{pattern...}': native(schemaService.get, onGetSchema, withRead, (response) => {
    const schema = present(response.schema ?? undefined, 'the response includes the schema');
    return { ...summaryOf(schema), text: schema.text };
  }),
  'PUT /schemas/{namespace}/{pattern...}': native(schemaService.put, onPutSchema, (input) => input, written),
  'DELETE /schemas/{namespace}/{pattern...}': native(schemaService.delete, onDeleteSchema, (input) => input, written),
  'POST /check/{namespace}/{key...}': native(
    schemaService.check,
    onCheck,
    ({ namespace, key, value, part, ...rest }) => ({
      changes: [{ namespace, key, put: { ...rest, value: bytesFrom(value, 'value'), part: part && parts[part] } }],
    }),
    ({ merged }) => ({ merged: merged.map(mergedJson) }),
  ),
  'GET /owner/{namespace}/{key...}': json((input, call) => {
    const { namespace, key } = input;
    checkNamespace(namespace);
    checkConfigKey(key);
    call.require(need.document('read', namespace, key));
    const document = { kind: 'document', name: `${namespace}/${key}` };
    call.read(readOf(input), (machine) => call.reply({ directory: ownerOf(machine, document) }));
  }),
  'GET /source/{namespace}/{key...}': native(configService.getSource, onGetSource, withRead, (source) => ({
    version: source.version,
    layers: source.layers.map(({ namespace, key, version }) => ({ namespace, key, version })),
    own: source.own,
    merge: source.merge === 'spring' ? ('spring' as const) : undefined,
    origins: source.origins.map(({ path, value, name, version }) => ({ path, value, name, version })),
    dependents: source.dependents,
  })),
  'GET /namespaces/{namespace}/settings': native(configService.getNamespace, onGetNamespace, withRead, settingsOf),
  'PUT /namespaces/{namespace}/settings': native(
    configService.putNamespace,
    onPutNamespace,
    ({ namespace, requestId, ...settings }) => ({ namespace, requestId, settings }),
    settingsOf,
  ),
  'DELETE /namespaces/{namespace}': native(
    configService.removeNamespace,
    onRemoveNamespace,
    (input) => input,
    ({ header, ...removed }) => ({ ...written({ header }), ...removed }),
  ),
} satisfies Partial<RouteHandlers>;

function withRead<In extends Parameters<typeof readOf>[0]>(input: In) {
  return { ...input, read: readOf(input) };
}

function summaryOf({ namespace, pattern, revision }: SchemaSummary): SchemaSummary {
  return { namespace, pattern, revision };
}

function settingsOf({ settings }: NamespaceResponse): NamespaceSettings {
  return {
    checkForm: settings?.checkForm ?? false,
    approvals: settings?.approvals ?? 0,
    merge: settings?.merge === 'spring' ? 'spring' : undefined,
  };
}
