/** Messages and methods of the audit (`proto/quorate/v1/audit.proto`). */
import { message, method } from './codec.js';
import type * as AuditEntryType from './gen/quorate/v1/AuditEntry.js';
import type * as ListAuditRequestType from './gen/quorate/v1/ListAuditRequest.js';
import type * as ListAuditResponseType from './gen/quorate/v1/ListAuditResponse.js';
import type * as VerifyAuditRequestType from './gen/quorate/v1/VerifyAuditRequest.js';
import type * as VerifyAuditResponseType from './gen/quorate/v1/VerifyAuditResponse.js';

export type AuditEntry = AuditEntryType.AuditEntry__Output;
export type ListAuditRequest = ListAuditRequestType.ListAuditRequest__Output;
export type ListAuditRequestIn = ListAuditRequestType.ListAuditRequest;
export type ListAuditResponse = ListAuditResponseType.ListAuditResponse__Output;
export type ListAuditResponseIn = ListAuditResponseType.ListAuditResponse;
export type VerifyAuditRequest = VerifyAuditRequestType.VerifyAuditRequest__Output;
export type VerifyAuditRequestIn = VerifyAuditRequestType.VerifyAuditRequest;
export type VerifyAuditResponse = VerifyAuditResponseType.VerifyAuditResponse__Output;
export type VerifyAuditResponseIn = VerifyAuditResponseType.VerifyAuditResponse;

const service = 'quorate.v1.AuditService';

export const auditService = {
  list: method(
    service,
    'List',
    message<ListAuditRequestIn, ListAuditRequest>('quorate.v1.ListAuditRequest'),
    message<ListAuditResponseIn, ListAuditResponse>('quorate.v1.ListAuditResponse'),
  ),
  verify: method(
    service,
    'Verify',
    message<VerifyAuditRequestIn, VerifyAuditRequest>('quorate.v1.VerifyAuditRequest'),
    message<VerifyAuditResponseIn, VerifyAuditResponse>('quorate.v1.VerifyAuditResponse'),
  ),
} as const;
