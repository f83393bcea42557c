/** Messages and methods for the keys of secrets (`proto/quorate/v1/secret.proto`). */
import { message, method } from './codec.js';
import type * as RotateDataKeyRequestType from './gen/quorate/v1/RotateDataKeyRequest.js';
import type * as RotateDataKeyResponseType from './gen/quorate/v1/RotateDataKeyResponse.js';
import type * as SecretStatusRequestType from './gen/quorate/v1/SecretStatusRequest.js';
import type * as SecretStatusResponseType from './gen/quorate/v1/SecretStatusResponse.js';
import type * as UseMasterKeyRequestType from './gen/quorate/v1/UseMasterKeyRequest.js';

export type RotateDataKeyRequest = RotateDataKeyRequestType.RotateDataKeyRequest__Output;
export type RotateDataKeyRequestIn = RotateDataKeyRequestType.RotateDataKeyRequest;
export type RotateDataKeyResponse = RotateDataKeyResponseType.RotateDataKeyResponse__Output;
export type RotateDataKeyResponseIn = RotateDataKeyResponseType.RotateDataKeyResponse;
export type SecretStatusRequest = SecretStatusRequestType.SecretStatusRequest__Output;
export type SecretStatusRequestIn = SecretStatusRequestType.SecretStatusRequest;
export type SecretStatusResponse = SecretStatusResponseType.SecretStatusResponse__Output;
export type SecretStatusResponseIn = SecretStatusResponseType.SecretStatusResponse;
export type UseMasterKeyRequest = UseMasterKeyRequestType.UseMasterKeyRequest__Output;
export type UseMasterKeyRequestIn = UseMasterKeyRequestType.UseMasterKeyRequest;

const service = 'quorate.v1.SecretService';
const status = message<SecretStatusResponseIn, SecretStatusResponse>('quorate.v1.SecretStatusResponse');

export const secretService = {
  status: method(
    service,
    'Status',
    message<SecretStatusRequestIn, SecretStatusRequest>('quorate.v1.SecretStatusRequest'),
    status,
  ),
  useMasterKey: method(
    service,
    'UseMasterKey',
    message<UseMasterKeyRequestIn, UseMasterKeyRequest>('quorate.v1.UseMasterKeyRequest'),
    status,
  ),
  rotateDataKey: method(
    service,
    'RotateDataKey',
    message<RotateDataKeyRequestIn, RotateDataKeyRequest>('quorate.v1.RotateDataKeyRequest'),
    message<RotateDataKeyResponseIn, RotateDataKeyResponse>('quorate.v1.RotateDataKeyResponse'),
  ),
} as const;
