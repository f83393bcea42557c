/** Messages and methods of releases (`proto/quorate/v1/release.proto`). */
import { message, method } from './codec.js';
import type * as BeginReleaseRequestType from './gen/quorate/v1/BeginReleaseRequest.js';
import type * as BeginReleaseResponseType from './gen/quorate/v1/BeginReleaseResponse.js';
import type * as GetReleaseRequestType from './gen/quorate/v1/GetReleaseRequest.js';
import type * as GetReleaseResponseType from './gen/quorate/v1/GetReleaseResponse.js';
import type * as ListReleasesRequestType from './gen/quorate/v1/ListReleasesRequest.js';
import type * as ListReleasesResponseType from './gen/quorate/v1/ListReleasesResponse.js';
import type * as MoveReleaseRequestType from './gen/quorate/v1/MoveReleaseRequest.js';
import type * as MoveReleaseResponseType from './gen/quorate/v1/MoveReleaseResponse.js';
import type * as PreviewReleaseRequestType from './gen/quorate/v1/PreviewReleaseRequest.js';
import type * as PreviewReleaseResponseType from './gen/quorate/v1/PreviewReleaseResponse.js';
import type * as ReleaseType from './gen/quorate/v1/Release.js';
import type * as RolloutType from './gen/quorate/v1/Rollout.js';

export type BeginReleaseRequest = BeginReleaseRequestType.BeginReleaseRequest__Output;
export type BeginReleaseRequestIn = BeginReleaseRequestType.BeginReleaseRequest;
export type BeginReleaseResponse = BeginReleaseResponseType.BeginReleaseResponse__Output;
export type BeginReleaseResponseIn = BeginReleaseResponseType.BeginReleaseResponse;
export type GetReleaseRequest = GetReleaseRequestType.GetReleaseRequest__Output;
export type GetReleaseRequestIn = GetReleaseRequestType.GetReleaseRequest;
export type GetReleaseResponse = GetReleaseResponseType.GetReleaseResponse__Output;
export type GetReleaseResponseIn = GetReleaseResponseType.GetReleaseResponse;
export type ListReleasesRequest = ListReleasesRequestType.ListReleasesRequest__Output;
export type ListReleasesRequestIn = ListReleasesRequestType.ListReleasesRequest;
export type ListReleasesResponse = ListReleasesResponseType.ListReleasesResponse__Output;
export type ListReleasesResponseIn = ListReleasesResponseType.ListReleasesResponse;
export type MoveReleaseRequest = MoveReleaseRequestType.MoveReleaseRequest__Output;
export type MoveReleaseRequestIn = MoveReleaseRequestType.MoveReleaseRequest;
export type MoveReleaseResponse = MoveReleaseResponseType.MoveReleaseResponse__Output;
export type MoveReleaseResponseIn = MoveReleaseResponseType.MoveReleaseResponse;
export type PreviewReleaseRequest = PreviewReleaseRequestType.PreviewReleaseRequest__Output;
export type PreviewReleaseRequestIn = PreviewReleaseRequestType.PreviewReleaseRequest;
export type PreviewReleaseResponse = PreviewReleaseResponseType.PreviewReleaseResponse__Output;
export type PreviewReleaseResponseIn = PreviewReleaseResponseType.PreviewReleaseResponse;
export type Release = ReleaseType.Release__Output;
export type ReleaseIn = ReleaseType.Release;
export type Rollout = RolloutType.Rollout__Output;
export type RolloutIn = RolloutType.Rollout;

const service = 'quorate.v1.ReleaseService';

export const releaseService = {
  begin: method(
    service,
    'Begin',
    message<BeginReleaseRequestIn, BeginReleaseRequest>('quorate.v1.BeginReleaseRequest'),
    message<BeginReleaseResponseIn, BeginReleaseResponse>('quorate.v1.BeginReleaseResponse'),
  ),
  preview: method(
    service,
    'Preview',
    message<PreviewReleaseRequestIn, PreviewReleaseRequest>('quorate.v1.PreviewReleaseRequest'),
    message<PreviewReleaseResponseIn, PreviewReleaseResponse>('quorate.v1.PreviewReleaseResponse'),
  ),
  move: method(
    service,
    'Move',
    message<MoveReleaseRequestIn, MoveReleaseRequest>('quorate.v1.MoveReleaseRequest'),
    message<MoveReleaseResponseIn, MoveReleaseResponse>('quorate.v1.MoveReleaseResponse'),
  ),
  get: method(
    service,
    'Get',
    message<GetReleaseRequestIn, GetReleaseRequest>('quorate.v1.GetReleaseRequest'),
    message<GetReleaseResponseIn, GetReleaseResponse>('quorate.v1.GetReleaseResponse'),
  ),
  list: method(
    service,
    'List',
    message<ListReleasesRequestIn, ListReleasesRequest>('quorate.v1.ListReleasesRequest'),
    message<ListReleasesResponseIn, ListReleasesResponse>('quorate.v1.ListReleasesResponse'),
  ),
} as const;

/** The names of enum values, whose numbers count from 1. */
export const releaseStates = ['RUNNING', 'WAITING', 'FOR_ALL', 'TAKEN_BACK'] as const;
export const releaseMoves = ['NEXT', 'FINISH', 'BACK', 'HOLD'] as const;
export const verdicts = ['GOOD', 'BAD', 'UNSURE'] as const;
