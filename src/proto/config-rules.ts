/** Messages and methods of schemas, layers and the settings of namespaces (`proto/quorate/v1/schema.proto`, `config.proto`). */
import { message, method } from './codec.js';
import type * as CheckConfigRequestType from './gen/quorate/v1/CheckConfigRequest.js';
import type * as CheckConfigResponseType from './gen/quorate/v1/CheckConfigResponse.js';
import type * as DeleteSchemaRequestType from './gen/quorate/v1/DeleteSchemaRequest.js';
import type * as DeleteSchemaResponseType from './gen/quorate/v1/DeleteSchemaResponse.js';
import type * as GetNamespaceRequestType from './gen/quorate/v1/GetNamespaceRequest.js';
import type * as GetSchemaRequestType from './gen/quorate/v1/GetSchemaRequest.js';
import type * as GetSchemaResponseType from './gen/quorate/v1/GetSchemaResponse.js';
import type * as GetSourceRequestType from './gen/quorate/v1/GetSourceRequest.js';
import type * as GetSourceResponseType from './gen/quorate/v1/GetSourceResponse.js';
import type * as ListSchemasRequestType from './gen/quorate/v1/ListSchemasRequest.js';
import type * as ListSchemasResponseType from './gen/quorate/v1/ListSchemasResponse.js';
import type * as NamespaceResponseType from './gen/quorate/v1/NamespaceResponse.js';
import type * as PutNamespaceRequestType from './gen/quorate/v1/PutNamespaceRequest.js';
import type * as PutSchemaRequestType from './gen/quorate/v1/PutSchemaRequest.js';
import type * as PutSchemaResponseType from './gen/quorate/v1/PutSchemaResponse.js';

export type PutSchemaRequest = PutSchemaRequestType.PutSchemaRequest__Output;
export type PutSchemaRequestIn = PutSchemaRequestType.PutSchemaRequest;
export type PutSchemaResponse = PutSchemaResponseType.PutSchemaResponse__Output;
export type PutSchemaResponseIn = PutSchemaResponseType.PutSchemaResponse;
export type GetSchemaRequest = GetSchemaRequestType.GetSchemaRequest__Output;
export type GetSchemaRequestIn = GetSchemaRequestType.GetSchemaRequest;
export type GetSchemaResponse = GetSchemaResponseType.GetSchemaResponse__Output;
export type GetSchemaResponseIn = GetSchemaResponseType.GetSchemaResponse;
export type DeleteSchemaRequest = DeleteSchemaRequestType.DeleteSchemaRequest__Output;
export type DeleteSchemaRequestIn = DeleteSchemaRequestType.DeleteSchemaRequest;
export type DeleteSchemaResponse = DeleteSchemaResponseType.DeleteSchemaResponse__Output;
export type DeleteSchemaResponseIn = DeleteSchemaResponseType.DeleteSchemaResponse;
export type ListSchemasRequest = ListSchemasRequestType.ListSchemasRequest__Output;
export type ListSchemasRequestIn = ListSchemasRequestType.ListSchemasRequest;
export type ListSchemasResponse = ListSchemasResponseType.ListSchemasResponse__Output;
export type ListSchemasResponseIn = ListSchemasResponseType.ListSchemasResponse;
export type CheckConfigRequest = CheckConfigRequestType.CheckConfigRequest__Output;
export type CheckConfigRequestIn = CheckConfigRequestType.CheckConfigRequest;
export type CheckConfigResponse = CheckConfigResponseType.CheckConfigResponse__Output;
export type CheckConfigResponseIn = CheckConfigResponseType.CheckConfigResponse;
export type GetSourceRequest = GetSourceRequestType.GetSourceRequest__Output;
export type GetSourceRequestIn = GetSourceRequestType.GetSourceRequest;
export type GetSourceResponse = GetSourceResponseType.GetSourceResponse__Output;
export type GetSourceResponseIn = GetSourceResponseType.GetSourceResponse;
export type GetNamespaceRequest = GetNamespaceRequestType.GetNamespaceRequest__Output;
export type GetNamespaceRequestIn = GetNamespaceRequestType.GetNamespaceRequest;
export type NamespaceResponse = NamespaceResponseType.NamespaceResponse__Output;
export type NamespaceResponseIn = NamespaceResponseType.NamespaceResponse;
export type PutNamespaceRequest = PutNamespaceRequestType.PutNamespaceRequest__Output;
export type PutNamespaceRequestIn = PutNamespaceRequestType.PutNamespaceRequest;

/** The enum Part. */
export const parts = { own: 1, whole: 2 } as const;

export const schemaService = {
  put: method(
    'quorate.v1.SchemaService',
    'Put',
    message<PutSchemaRequestIn, PutSchemaRequest>('quorate.v1.PutSchemaRequest'),
    message<PutSchemaResponseIn, PutSchemaResponse>('quorate.v1.PutSchemaResponse'),
  ),
  get: method(
    'quorate.v1.SchemaService',
    'Get',
    message<GetSchemaRequestIn, GetSchemaRequest>('quorate.v1.GetSchemaRequest'),
    message<GetSchemaResponseIn, GetSchemaResponse>('quorate.v1.GetSchemaResponse'),
  ),
  delete: method(
    'quorate.v1.SchemaService',
    'Delete',
    message<DeleteSchemaRequestIn, DeleteSchemaRequest>('quorate.v1.DeleteSchemaRequest'),
    message<DeleteSchemaResponseIn, DeleteSchemaResponse>('quorate.v1.DeleteSchemaResponse'),
  ),
  list: method(
    'quorate.v1.SchemaService',
    'List',
    message<ListSchemasRequestIn, ListSchemasRequest>('quorate.v1.ListSchemasRequest'),
    message<ListSchemasResponseIn, ListSchemasResponse>('quorate.v1.ListSchemasResponse'),
  ),
  check: method(
    'quorate.v1.SchemaService',
    'Check',
    message<CheckConfigRequestIn, CheckConfigRequest>('quorate.v1.CheckConfigRequest'),
    message<CheckConfigResponseIn, CheckConfigResponse>('quorate.v1.CheckConfigResponse'),
  ),
} as const;

export const configRulesService = {
  getSource: method(
    'quorate.v1.ConfigService',
    'GetSource',
    message<GetSourceRequestIn, GetSourceRequest>('quorate.v1.GetSourceRequest'),
    message<GetSourceResponseIn, GetSourceResponse>('quorate.v1.GetSourceResponse'),
  ),
  getNamespace: method(
    'quorate.v1.ConfigService',
    'GetNamespace',
    message<GetNamespaceRequestIn, GetNamespaceRequest>('quorate.v1.GetNamespaceRequest'),
    message<NamespaceResponseIn, NamespaceResponse>('quorate.v1.NamespaceResponse'),
  ),
  putNamespace: method(
    'quorate.v1.ConfigService',
    'PutNamespace',
    message<PutNamespaceRequestIn, PutNamespaceRequest>('quorate.v1.PutNamespaceRequest'),
    message<NamespaceResponseIn, NamespaceResponse>('quorate.v1.NamespaceResponse'),
  ),
} as const;
