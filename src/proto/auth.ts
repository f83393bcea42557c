/** Messages and methods of users, roles and tokens (`proto/quorate/v1/auth.proto`). */
import { message, method } from './codec.js';
import type * as AllowedUserType from './gen/quorate/v1/AllowedUser.js';
import type * as AuthRoleType from './gen/quorate/v1/AuthRole.js';
import type * as AuthTokenType from './gen/quorate/v1/AuthToken.js';
import type * as AuthUserType from './gen/quorate/v1/AuthUser.js';
import type * as ChangeAuthRequestType from './gen/quorate/v1/ChangeAuthRequest.js';
import type * as ChangeAuthResponseType from './gen/quorate/v1/ChangeAuthResponse.js';
import type * as ListAnonymousCallersRequestType from './gen/quorate/v1/ListAnonymousCallersRequest.js';
import type * as ListAnonymousCallersResponseType from './gen/quorate/v1/ListAnonymousCallersResponse.js';
import type * as ListAuthRequestType from './gen/quorate/v1/ListAuthRequest.js';
import type * as ListAuthResponseType from './gen/quorate/v1/ListAuthResponse.js';
import type * as LoginRequestType from './gen/quorate/v1/LoginRequest.js';
import type * as LoginResponseType from './gen/quorate/v1/LoginResponse.js';
import type * as NewTokenType from './gen/quorate/v1/NewToken.js';
import type * as WhoAmIRequestType from './gen/quorate/v1/WhoAmIRequest.js';
import type * as WhoAmIResponseType from './gen/quorate/v1/WhoAmIResponse.js';
import type * as WhoCanRequestType from './gen/quorate/v1/WhoCanRequest.js';
import type * as WhoCanResponseType from './gen/quorate/v1/WhoCanResponse.js';

export type LoginRequest = LoginRequestType.LoginRequest__Output;
export type LoginRequestIn = LoginRequestType.LoginRequest;
export type LoginResponse = LoginResponseType.LoginResponse__Output;
export type LoginResponseIn = LoginResponseType.LoginResponse;
export type WhoAmIRequest = WhoAmIRequestType.WhoAmIRequest__Output;
export type WhoAmIRequestIn = WhoAmIRequestType.WhoAmIRequest;
export type WhoAmIResponse = WhoAmIResponseType.WhoAmIResponse__Output;
export type WhoAmIResponseIn = WhoAmIResponseType.WhoAmIResponse;
export type ChangeAuthRequest = ChangeAuthRequestType.ChangeAuthRequest__Output;
export type ChangeAuthRequestIn = ChangeAuthRequestType.ChangeAuthRequest;
export type ChangeAuthResponse = ChangeAuthResponseType.ChangeAuthResponse__Output;
export type ChangeAuthResponseIn = ChangeAuthResponseType.ChangeAuthResponse;
export type ListAuthRequest = ListAuthRequestType.ListAuthRequest__Output;
export type ListAuthRequestIn = ListAuthRequestType.ListAuthRequest;
export type ListAuthResponse = ListAuthResponseType.ListAuthResponse__Output;
export type ListAuthResponseIn = ListAuthResponseType.ListAuthResponse;
export type WhoCanRequest = WhoCanRequestType.WhoCanRequest__Output;
export type WhoCanRequestIn = WhoCanRequestType.WhoCanRequest;
export type WhoCanResponse = WhoCanResponseType.WhoCanResponse__Output;
export type WhoCanResponseIn = WhoCanResponseType.WhoCanResponse;
export type ListAnonymousCallersRequest = ListAnonymousCallersRequestType.ListAnonymousCallersRequest__Output;
export type ListAnonymousCallersRequestIn = ListAnonymousCallersRequestType.ListAnonymousCallersRequest;
export type ListAnonymousCallersResponse = ListAnonymousCallersResponseType.ListAnonymousCallersResponse__Output;
export type ListAnonymousCallersResponseIn = ListAnonymousCallersResponseType.ListAnonymousCallersResponse;
export type AuthUser = AuthUserType.AuthUser__Output;
export type AuthUserIn = AuthUserType.AuthUser;
export type AuthRole = AuthRoleType.AuthRole__Output;
export type AuthRoleIn = AuthRoleType.AuthRole;
export type AuthToken = AuthTokenType.AuthToken__Output;
export type AuthTokenIn = AuthTokenType.AuthToken;
export type NewToken = NewTokenType.NewToken__Output;
export type NewTokenIn = NewTokenType.NewToken;
export type AllowedUser = AllowedUserType.AllowedUser__Output;
export type AllowedUserIn = AllowedUserType.AllowedUser;

const service = 'quorate.v1.AuthService';

export const authService = {
  login: method(
    service,
    'Login',
    message<LoginRequestIn, LoginRequest>('quorate.v1.LoginRequest'),
    message<LoginResponseIn, LoginResponse>('quorate.v1.LoginResponse'),
  ),
  whoAmI: method(
    service,
    'WhoAmI',
    message<WhoAmIRequestIn, WhoAmIRequest>('quorate.v1.WhoAmIRequest'),
    message<WhoAmIResponseIn, WhoAmIResponse>('quorate.v1.WhoAmIResponse'),
  ),
  change: method(
    service,
    'Change',
    message<ChangeAuthRequestIn, ChangeAuthRequest>('quorate.v1.ChangeAuthRequest'),
    message<ChangeAuthResponseIn, ChangeAuthResponse>('quorate.v1.ChangeAuthResponse'),
  ),
  list: method(
    service,
    'List',
    message<ListAuthRequestIn, ListAuthRequest>('quorate.v1.ListAuthRequest'),
    message<ListAuthResponseIn, ListAuthResponse>('quorate.v1.ListAuthResponse'),
  ),
  whoCan: method(
    service,
    'WhoCan',
    message<WhoCanRequestIn, WhoCanRequest>('quorate.v1.WhoCanRequest'),
    message<WhoCanResponseIn, WhoCanResponse>('quorate.v1.WhoCanResponse'),
  ),
  listAnonymousCallers: method(
    service,
    'ListAnonymousCallers',
    message<ListAnonymousCallersRequestIn, ListAnonymousCallersRequest>('quorate.v1.ListAnonymousCallersRequest'),
    message<ListAnonymousCallersResponseIn, ListAnonymousCallersResponse>('quorate.v1.ListAnonymousCallersResponse'),
  ),
} as const;
