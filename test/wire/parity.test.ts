/**
 * A field or resource that is added to the gRPC API must also reach the HTTP API, the console and `export`. Each
 * exception is listed here with its reason.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { loadSync } from '@grpc/proto-loader';
import { describe, expect, it } from 'vitest';
import { openApi } from '../../src/wire/http/openapi.js';
import { sourceFiles } from '../support/source-files.js';

type Exceptions = Readonly<Record<string, string>>;

const files = readdirSync('proto/quorate/v1').map((file) => `quorate/v1/${file}`);
const definitions = loadSync(files, { includeDirs: ['proto'] });
const schemas = openApi('0').components.schemas as Record<string, { properties?: object }>;

function grpcFields(message: string): string[] | undefined {
  const definition = definitions[`quorate.v1.${message}`] as { type?: { field?: { name: string }[] } } | undefined;
  return definition?.type?.field?.map(({ name }) => name);
}

const httpFields = (schema: string) => Object.keys(schemas[schema]?.properties ?? {});

describe('the HTTP API', () => {
  /** The messages whose schema has another name. */
  const messageOf: Exceptions = {
    Check: 'HealthCheck',
    Issuer: 'IssuerSettings',
    KeyValue: 'RawKey',
    Role: 'AuthRole',
    SchemaSummary: 'ConfigSchema',
    Settings: 'ServiceSettings',
    Subscriber: 'ServiceSubscriber',
    Token: 'AuthToken',
    User: 'AuthUser',
  };
  const inPath = 'is in the path';
  const flattened = 'its fields are part of the enclosing object';
  const lacking: Exceptions = {
    'Check.grpc': flattened,
    'Check.http': flattened,
    'Check.tcp': flattened,
    'Document.limitingToken': 'explains a hidden secret to the CLI',
    'Document.sha256': 'lets the CLI compare files without reading values',
    'Document.since': 'is a position in a watch',
    'Instance.checks': 'is in the details of an instance',
    'Instance.createRevision': 'orders the instances for client libraries',
    'Instance.lease': 'is in the details of an instance',
    'Instance.namespace': inPath,
    'Instance.neverPassed': 'is part of `state`',
    'Instance.ownStatusReason': 'lets a client library restore its status',
    'Instance.protocolFields': 'lets a sync copy an instance; each protocol shows its own',
    'Instance.service': inPath,
    'Issuer.clientSecret': 'is never sent back',
    'KeyValue.deleted': 'occurs only in a watch',
    'Release.rollout': flattened,
    'ReleaseStep.who': flattened,
    'SchemaSummary.text': 'is sent with a single schema',
    'ServiceSummary.name': 'is `service`',
    'ServiceSummary.up': 'is part of `states`',
    'ServiceSummary.usable': 'is part of `states`',
    'Settings.name': inPath,
    'Settings.namespace': inPath,
    'Token.ruleOrder': 'lets the CLI work out who would lose access',
    'Uptake.silentMembers': 'is `silent`',
    'User.groups': 'lets the CLI work out who would lose access',
    'User.hasSaslPassword': 'SASL passwords are managed only with the CLI',
  };

  it('has every field of the gRPC API', () => {
    const missing = Object.keys(schemas).flatMap((schema) =>
      (grpcFields(messageOf[schema] ?? schema) ?? [])
        .filter((field) => !httpFields(schema).includes(field))
        .map((field) => `${schema}.${field}`),
    );
    expect(missing.sort()).toEqual(Object.keys(lacking).sort());
  });

  it('is compared with messages that exist', () => {
    expect(Object.entries(messageOf).filter(([schema, message]) => !schemas[schema] || !grpcFields(message))).toEqual(
      [],
    );
  });
});

describe('the console', () => {
  const resources =
    'Instance Settings Check Document Release ReleasePolicy Proposal NamespaceSettings Webhook Issuer Quota User Token';
  const inCli = 'issuers are set up with the CLI or `apply`, and the console only summarizes them';
  const unused: Exceptions = {
    'Issuer.ca': inCli,
    'Issuer.disableDeviceFlow': inCli,
    'Issuer.groupsClaim': inCli,
    'Issuer.jwks': inCli,
    'Issuer.maxLifetimeMs': inCli,
    'Issuer.sessionLifetimeMs': inCli,
  };

  it('refers to every field of a resource', () => {
    const names = new Set(sourceFiles('src/console').flatMap(({ text }) => text.match(/\w+/g) ?? []));
    const missing = resources.split(' ').flatMap((schema) => {
      expect(httpFields(schema), schema).not.toEqual([]);
      return httpFields(schema).flatMap((field) => (names.has(field) ? [] : `${schema}.${field}`));
    });
    expect(missing.sort()).toEqual(Object.keys(unused).sort());
  });
});

describe('export', () => {
  /** The words with which an export reports that it omits a service's data. */
  const omitted: Exceptions = {
    AuthService: 'users and their tokens',
    ConfigService: 'other versions of documents',
    IssuerService: 'issuers',
    ProposalService: 'proposals and their changes',
    QuotaService: 'quotas',
    RegionService: 'evacuations',
    RegistryService: 'service instances',
    ReleaseService: 'releases',
    SchemaService: 'schemas',
    WebhookService: 'webhooks',
  };
  const noData = 'has no data of its own';
  const unreported: Exceptions = {
    AuditService: "is in each member's files",
    BulkService: noData,
    ChangeService: 'describes this cluster only',
    ClusterService: 'describes this cluster only',
    CompareService: noData,
    DirectoryService: '`apply` records its ownership again',
    KeyService: 'is exported',
    LockService: 'its keys end with their leases',
    ProtectionService: noData,
    SecretService: 'its keys never leave the cluster',
    UndoService: noData,
  };

  it('accounts for the data of every gRPC service', () => {
    const services = Object.keys(definitions).flatMap((name) => /^quorate\.v1\.(\w+Service)$/.exec(name)?.[1] ?? []);
    expect(services.sort()).toEqual(Object.keys({ ...omitted, ...unreported }).sort());
    const source = readFileSync('src/cli/lines/omissions.ts', 'utf8');
    expect(Object.values(omitted).filter((words) => !source.includes(`'${words}'`))).toEqual([]);
  });
});
