/** Messages of consumers (`proto/quorate/v1/consumer.proto`). */
import { message } from './codec.js';
import type * as ConsumerType from './gen/quorate/v1/Consumer.js';
import type * as ConsumerInstanceType from './gen/quorate/v1/ConsumerInstance.js';
import type * as ConsumerStateType from './gen/quorate/v1/ConsumerState.js';
import type * as ConsumersRequestType from './gen/quorate/v1/ConsumersRequest.js';
import type * as ConsumersResponseType from './gen/quorate/v1/ConsumersResponse.js';
import type * as HeldBackType from './gen/quorate/v1/HeldBack.js';
import type * as ReportPaceType from './gen/quorate/v1/ReportPace.js';
import type * as ReportRequestType from './gen/quorate/v1/ReportRequest.js';
import type * as ReportResponseType from './gen/quorate/v1/ReportResponse.js';
import type * as UptakeType from './gen/quorate/v1/Uptake.js';

export type ConsumerIn = ConsumerType.Consumer;
export type ConsumerInstance = ConsumerInstanceType.ConsumerInstance__Output;
export type ConsumerState = ConsumerStateType.ConsumerState__Output;
export type HeldBack = HeldBackType.HeldBack__Output;
export type ReportPace = ReportPaceType.ReportPace__Output;
export type Uptake = UptakeType.Uptake__Output;

export type ConsumersRequest = ConsumersRequestType.ConsumersRequest__Output;
export type ConsumersRequestIn = ConsumersRequestType.ConsumersRequest;
export const ConsumersRequest = message<ConsumersRequestIn, ConsumersRequest>('quorate.v1.ConsumersRequest');

export type ConsumersResponse = ConsumersResponseType.ConsumersResponse__Output;
export type ConsumersResponseIn = ConsumersResponseType.ConsumersResponse;
export const ConsumersResponse = message<ConsumersResponseIn, ConsumersResponse>('quorate.v1.ConsumersResponse');

export type ReportRequest = ReportRequestType.ReportRequest__Output;
export type ReportRequestIn = ReportRequestType.ReportRequest;
export const ReportRequest = message<ReportRequestIn, ReportRequest>('quorate.v1.ReportRequest');

export type ReportResponse = ReportResponseType.ReportResponse__Output;
export type ReportResponseIn = ReportResponseType.ReportResponse;
export const ReportResponse = message<ReportResponseIn, ReportResponse>('quorate.v1.ReportResponse');
