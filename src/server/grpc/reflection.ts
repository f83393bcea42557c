/** gRPC server reflection (v1 and v1alpha), which lets tools such as grpcurl discover the API. */

import { load } from '../../base/load.js';
import { packageFile } from '../../base/package.js';
import type { RequestStreamHandler, StreamCall } from '../../net/grpc/call.js';
import type { GrpcServer } from '../../net/grpc/server.js';
import { INVALID_ARGUMENT, NOT_FOUND, OK } from '../../net/grpc/status.js';
import { DecodeError } from '../../wire/proto/decode-error.js';
import { DescriptorSet } from '../../wire/proto/descriptor-set.js';
import { definitions } from '../../wire/proto/gen/reflection-definitions.js';
import { Reader } from '../../wire/proto/reader.js';
import { type Message, Schema } from '../../wire/proto/schema.js';

const healthFile = 'grpc/health/v1/health.proto';
/** The proto files exposed through reflection, along with their imports. Internal proto files are excluded. */
export const publicFiles = [
  'quorate/v1/config.proto',
  'quorate/v1/registry.proto',
  'quorate/v1/proposal.proto',
  'quorate/v1/release.proto',
  'quorate/v1/protection.proto',
  'quorate/v1/change.proto',
  'quorate/v1/compare.proto',
  'quorate/v1/undo.proto',
  'quorate/v1/region.proto',
  'quorate/v1/cluster.proto',
  'quorate/v1/bulk.proto',
  'quorate/v1/secret.proto',
  'quorate/v1/quota.proto',
  'quorate/v1/webhook.proto',
  'quorate/v1/key.proto',
  'quorate/v1/lock.proto',
  'quorate/v1/directory.proto',
  'quorate/v1/auth.proto',
  'quorate/v1/issuer.proto',
  'quorate/v1/audit.proto',
  'quorate/v1/schema.proto',
  'etcd/rpc.proto',
  'etcd/lock.proto',
  'etcd/election.proto',
  // Defines google.rpc.Status, which tools need to decode error details.
  'google/rpc/status.proto',
  healthFile,
  'grpc/reflection/v1/reflection.proto',
  'grpc/reflection/v1alpha/reflection.proto',
];

interface ReflectionRequest {
  readonly fileByFilename: string | undefined;
  readonly fileContainingSymbol: string | undefined;
  readonly fileContainingExtension: { readonly containingType: string; readonly extensionNumber: number } | undefined;
  readonly allExtensionNumbersOfType: string | undefined;
  readonly listServices: string | undefined;
}

type ReflectionResponse =
  | { readonly fileDescriptorResponse: { readonly fileDescriptorProto: readonly Buffer[] } }
  | { readonly allExtensionNumbersResponse: { readonly baseTypeName: string } }
  | { readonly listServicesResponse: { readonly service: readonly { readonly name: string }[] } }
  | { readonly errorResponse: { readonly errorCode: number; readonly errorMessage: string } };

/** Created on first use: most members never receive a reflection request. */
class Reflection {
  readonly request: Message<ReflectionRequest, ReflectionRequest>;
  readonly response: Message<ReflectionResponse & { readonly originalRequest: ReflectionRequest }, object>;
  private readonly set = new DescriptorSet(publicFiles, pathOf);

  constructor() {
    // v1 and v1alpha have identical messages.
    const schema = new Schema({ definitions, reader: Reader, zero: 0 });
    this.request = schema.message('grpc.reflection.v1.ServerReflectionRequest');
    this.response = schema.message('grpc.reflection.v1.ServerReflectionResponse');
  }

  handle(query: ReflectionRequest): ReflectionResponse {
    const { fileByFilename, fileContainingSymbol, fileContainingExtension, allExtensionNumbersOfType } = query;
    if (query.listServices !== undefined)
      return { listServicesResponse: { service: this.set.services.map((name) => ({ name })) } };
    if (fileByFilename !== undefined) return this.file(fileByFilename, `file ${fileByFilename}`);
    if (fileContainingSymbol !== undefined)
      return this.file(this.set.fileOf(fileContainingSymbol), `symbol ${fileContainingSymbol}`);
    if (fileContainingExtension !== undefined)
      return notFound(
        `extension ${fileContainingExtension.extensionNumber} of ${fileContainingExtension.containingType}`,
      );
    if (allExtensionNumbersOfType === undefined)
      return { errorResponse: { errorCode: INVALID_ARGUMENT, errorMessage: 'the reflection request is empty' } };
    return this.set.isMessage(allExtensionNumbersOfType)
      ? { allExtensionNumbersResponse: { baseTypeName: allExtensionNumbersOfType } }
      : notFound(`message ${allExtensionNumbersOfType}`);
  }

  private file(name: string | undefined, what: string): ReflectionResponse {
    const found = name === undefined ? undefined : this.set.withImports(name);
    return found ? { fileDescriptorResponse: { fileDescriptorProto: found } } : notFound(what);
  }
}

function notFound(what: string): ReflectionResponse {
  return { errorResponse: { errorCode: NOT_FOUND, errorMessage: `${what} not found` } };
}

/** Resolves a proto import name to a file path. */
export function pathOf(name: string): string {
  if (name !== healthFile) return packageFile(`proto/${name}`);
  return (load('grpc-health-check') as typeof import('grpc-health-check')).protoPath;
}

export function addReflection(server: GrpcServer): void {
  let reflection: Reflection | undefined;
  const onCall = (call: StreamCall): RequestStreamHandler => {
    // Backpressure: a small request gets a large response, so the next request is read only after the client has read
    // it.
    call.onSent(() => {
      if (call.queuedBytes === 0) call.resume();
    });
    return {
      onMessage(bytes) {
        reflection ??= new Reflection();
        try {
          const query = reflection.request.decode(bytes);
          call.send(reflection.response.encode({ ...reflection.handle(query), originalRequest: query }));
          if (call.queuedBytes > 0) call.pause();
        } catch (thrown) {
          if (!(thrown instanceof DecodeError)) throw thrown;
          call.end({ code: INVALID_ARGUMENT, details: thrown.message });
        }
      },
      onEnd: () => call.end({ code: OK, details: '' }),
    };
  };
  for (const version of ['v1', 'v1alpha'])
    server.register(`/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`, { kind: 'bidi', onCall });
}
