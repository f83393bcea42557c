/** Messages and methods of proposals (`proto/quorate/v1/proposal.proto`). */
import { message, method } from './codec.js';
import type * as ApproveRequestType from './gen/quorate/v1/ApproveRequest.js';
import type * as GetProposalRequestType from './gen/quorate/v1/GetProposalRequest.js';
import type * as ListProposalsRequestType from './gen/quorate/v1/ListProposalsRequest.js';
import type * as ListProposalsResponseType from './gen/quorate/v1/ListProposalsResponse.js';
import type * as ProposalType from './gen/quorate/v1/Proposal.js';
import type * as ProposalResponseType from './gen/quorate/v1/ProposalResponse.js';
import type * as ProposedChangeType from './gen/quorate/v1/ProposedChange.js';
import type * as ProposeRequestType from './gen/quorate/v1/ProposeRequest.js';
import type * as WithdrawRequestType from './gen/quorate/v1/WithdrawRequest.js';

export type ApproveRequest = ApproveRequestType.ApproveRequest__Output;
export type ApproveRequestIn = ApproveRequestType.ApproveRequest;
export type GetProposalRequest = GetProposalRequestType.GetProposalRequest__Output;
export type GetProposalRequestIn = GetProposalRequestType.GetProposalRequest;
export type ListProposalsRequest = ListProposalsRequestType.ListProposalsRequest__Output;
export type ListProposalsRequestIn = ListProposalsRequestType.ListProposalsRequest;
export type ListProposalsResponse = ListProposalsResponseType.ListProposalsResponse__Output;
export type ListProposalsResponseIn = ListProposalsResponseType.ListProposalsResponse;
export type Proposal = ProposalType.Proposal__Output;
export type ProposalIn = ProposalType.Proposal;
export type ProposalResponse = ProposalResponseType.ProposalResponse__Output;
export type ProposalResponseIn = ProposalResponseType.ProposalResponse;
export type ProposedChange = ProposedChangeType.ProposedChange__Output;
export type ProposedChangeIn = ProposedChangeType.ProposedChange;
export type ProposeRequest = ProposeRequestType.ProposeRequest__Output;
export type ProposeRequestIn = ProposeRequestType.ProposeRequest;
export type WithdrawRequest = WithdrawRequestType.WithdrawRequest__Output;
export type WithdrawRequestIn = WithdrawRequestType.WithdrawRequest;

const service = 'quorate.v1.ProposalService';
const response = message<ProposalResponseIn, ProposalResponse>('quorate.v1.ProposalResponse');

export const proposalService = {
  propose: method(service, 'Propose', message<ProposeRequestIn, ProposeRequest>('quorate.v1.ProposeRequest'), response),
  approve: method(service, 'Approve', message<ApproveRequestIn, ApproveRequest>('quorate.v1.ApproveRequest'), response),
  withdraw: method(
    service,
    'Withdraw',
    message<WithdrawRequestIn, WithdrawRequest>('quorate.v1.WithdrawRequest'),
    response,
  ),
  get: method(
    service,
    'Get',
    message<GetProposalRequestIn, GetProposalRequest>('quorate.v1.GetProposalRequest'),
    response,
  ),
  list: method(
    service,
    'List',
    message<ListProposalsRequestIn, ListProposalsRequest>('quorate.v1.ListProposalsRequest'),
    message<ListProposalsResponseIn, ListProposalsResponse>('quorate.v1.ListProposalsResponse'),
  ),
} as const;

/** The names of the enum's values, whose numbers count from 1. */
export const proposalStates = ['WAITING', 'OUTDATED', 'TEMPORARY', 'PUBLISHED', 'EXPIRED', 'WITHDRAWN'] as const;
