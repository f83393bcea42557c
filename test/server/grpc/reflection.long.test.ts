import { once } from 'node:events';
import { createRequire } from 'node:module';
import path from 'node:path';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';
import descriptor from 'protobufjs/ext/descriptor/index.js';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type Api, startApi } from '../api-client.js';

let api: Api;
let client: Client;
beforeEach(async () => {
  api = await startApi();
  client = new Client(`127.0.0.1:${api.server.port}`, credentials.createInsecure());
});
afterEach(async () => {
  client.close();
  await api.stop();
});

interface ReflectionResponse {
  readonly listServicesResponse?: { readonly service: readonly { readonly name: string }[] };
  readonly fileDescriptorResponse?: { readonly fileDescriptorProto: readonly Buffer[] };
  readonly allExtensionNumbersResponse?: object;
  readonly errorResponse?: { readonly errorCode: number };
}

const folder = path.dirname(createRequire(import.meta.url).resolve('@grpc/reflection/package.json'));

/** Sends a reflection request as a generic tool would, using only the standard reflection proto. */
async function ask(version: string, request: object): Promise<ReflectionResponse> {
  const file = path.join(folder, `build/proto/grpc/reflection/${version}/reflection.proto`);
  const service = loadSync(file)[`grpc.reflection.${version}.ServerReflection`] as ServiceDefinition;
  const method = service.ServerReflectionInfo;
  if (!method) throw new Error('the package has no ServerReflectionInfo');
  const stream = client.makeBidiStreamRequest(
    method.path,
    method.requestSerialize,
    method.responseDeserialize,
    new Metadata(),
  );
  stream.write(request);
  const [response] = (await once(stream, 'data')) as [ReflectionResponse];
  stream.end();
  return response;
}

interface FileDescriptor {
  readonly name: string;
  readonly service: readonly { readonly name: string; readonly method: readonly { readonly name: string }[] }[];
  readonly messageType: readonly { readonly name: string }[];
}

describe.each(['v1', 'v1alpha'])('reflection %s', (version) => {
  const filesOf = async (request: object): Promise<FileDescriptor[]> => {
    const { fileDescriptorResponse } = await ask(version, request);
    return (fileDescriptorResponse?.fileDescriptorProto ?? []).map(
      (bytes) => descriptor.FileDescriptorProto.decode(bytes) as object as FileDescriptor,
    );
  };

  test('lists only the public services', async () => {
    const { listServicesResponse } = await ask(version, { listServices: '*' });
    expect(listServicesResponse?.service.map(({ name }) => name)).toEqual([
      'etcdserverpb.Auth',
      'etcdserverpb.Cluster',
      'etcdserverpb.KV',
      'etcdserverpb.Lease',
      'etcdserverpb.Maintenance',
      'etcdserverpb.Watch',
      'grpc.health.v1.Health',
      'grpc.reflection.v1.ServerReflection',
      'grpc.reflection.v1alpha.ServerReflection',
      'quorate.v1.AuditService',
      'quorate.v1.AuthService',
      'quorate.v1.BulkService',
      'quorate.v1.ChangeService',
      'quorate.v1.ClusterService',
      'quorate.v1.CompareService',
      'quorate.v1.ConfigService',
      'quorate.v1.DirectoryService',
      'quorate.v1.IssuerService',
      'quorate.v1.KeyService',
      'quorate.v1.LockService',
      'quorate.v1.ProposalService',
      'quorate.v1.ProtectionService',
      'quorate.v1.QuotaService',
      'quorate.v1.RegionService',
      'quorate.v1.RegistryService',
      'quorate.v1.ReleaseService',
      'quorate.v1.SchemaService',
      'quorate.v1.SecretService',
      'quorate.v1.UndoService',
      'quorate.v1.WebhookService',
      'v3electionpb.Election',
      'v3lockpb.Lock',
    ]);
  });

  test('describes a service with its messages, wherever they are defined', async () => {
    const files = await filesOf({ fileContainingSymbol: 'quorate.v1.ConfigService' });
    expect(files.map(({ name }) => name)).toEqual([
      'quorate/v1/config.proto',
      'quorate/v1/common.proto',
      'quorate/v1/consumer.proto',
    ]);
    const config = files[0]?.service.find(({ name }) => name === 'ConfigService');
    expect(config?.method.map(({ name }) => name)).toEqual([
      'Get',
      'List',
      'Search',
      'ListNamespaces',
      'GetNamespace',
      'PutNamespace',
      'RemoveNamespace',
      'GetSource',
      'GetSources',
      'Put',
      'Delete',
      'Publish',
      'History',
      'Forget',
      'Purge',
      'Rollback',
      'Watch',
      'Report',
      'Consumers',
    ]);
    const messages = files.flatMap((file) => file.messageType.map(({ name }) => name));
    expect(messages).toEqual(expect.arrayContaining(['PutConfigRequest', 'PutConfigResponse', 'ResponseHeader']));
  });

  test.each([
    ['a method', 'quorate.v1.RegistryService.Register', 'quorate/v1/registry.proto'],
    ['a field', 'quorate.v1.Instance.metadata', 'quorate/v1/registry.proto'],
    ['a nested message', 'etcdserverpb.WatchCreateRequest.FilterType', 'etcd/rpc.proto'],
    ['an enum value', 'etcdserverpb.RangeRequest.NONE', 'etcd/rpc.proto'],
    ['an error detail type', 'google.rpc.ErrorInfo', 'google/rpc/error_details.proto'],
  ])('finds %s', async (_what, fileContainingSymbol, file) => {
    const [found] = await filesOf({ fileContainingSymbol });
    expect(found?.name).toBe(file);
    expect((await filesOf({ fileByFilename: file }))[0]).toEqual(found);
  });

  test.each([
    ['an internal message', { fileContainingSymbol: 'quorate.internal.Command' }],
    ['an internal file', { fileByFilename: 'quorate/internal/command.proto' }],
    ['a package', { fileContainingSymbol: 'quorate.v1' }],
    ['extensions', { fileContainingExtension: { containingType: 'quorate.v1.Instance', extensionNumber: 100 } }],
    ['unknown types', { allExtensionNumbersOfType: 'quorate.v1.Nothing' }],
  ])('does not expose %s', async (_what, request) => {
    expect((await ask(version, request)).errorResponse?.errorCode).toBe(5);
  });

  test('reports that messages have no extensions', async () => {
    const { allExtensionNumbersResponse } = await ask(version, { allExtensionNumbersOfType: 'quorate.v1.Instance' });
    expect(allExtensionNumbersResponse).toEqual({ baseTypeName: 'quorate.v1.Instance' });
  });
});
