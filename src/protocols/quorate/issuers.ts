/** `quorate.v1.IssuerService`. */

import { issuerNotFound } from '../../core/machine/auth/errors.js';
import type { AuthChange } from '../../core/machine/commands/change-auth.js';
import { asError } from '../../core/machine/failure.js';
import { need } from '../../core/model/grant.js';
import { type Issuer, type IssuerSettings, keysOf } from '../../core/model/issuer.js';
import { checkIssuerName, checkRequestId, invalidField } from '../../core/model/validate.js';
import type { Access } from '../../server/call/access.js';
import { changeAuth } from '../../server/call/change-auth.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { dataKeyOf } from '../../server/config/encrypt.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import type { Issuers } from '../../server/issuers/issuers.js';
import { clientSecretOf, encryptClientSecret, ISSUER_NAMESPACE } from '../../server/secrets/client-secrets.js';
import { allSettingsOf, checkIssuerUrl, settingsOf, settingsView } from '../../validation/issuer-settings.js';
import {
  type CreateIssuerRequest,
  type DeleteIssuerRequest,
  type DeleteIssuerResponseIn,
  type GetIssuerRequest,
  type IssuerIn,
  type IssuerResponseIn,
  issuerService,
  type ListIssuersRequest,
  type ListIssuersResponseIn,
  type TestIssuerRequest,
  type TestIssuerResponseIn,
  type UpdateIssuerRequest,
} from '../../wire/proto/gen/quorate.js';
import { testJwt } from './jwt-test.js';

export function serveIssuers(table: Handlers, issuers: Issuers): void {
  table.unary(issuerService.create, (request, call) => onCreateIssuer(request, call, issuers));
  table.unary(issuerService.update, (request, call) => onUpdateIssuer(request, call, issuers));
  table.unary(issuerService.delete, onDeleteIssuer);
  table.unary(issuerService.get, (request, call) => onGetIssuer(request, call, issuers));
  table.unary(issuerService.list, (request, call) => onListIssuers(request, call, issuers));
  table.unary(issuerService.test, (request, call) => onTestIssuer(request, call, issuers));
}

export function onCreateIssuer(
  request: CreateIssuerRequest,
  call: UnaryCall<IssuerResponseIn>,
  issuers: Issuers,
): void {
  call.require(need.admin);
  const { name: issuer, settings: given } = request;
  if (!given) throw invalidField('settings', 'is missing');
  const url = checkIssuerUrl(given.url);
  const settings = allSettingsOf(given);
  write(call, issuers, request, given.clientSecret, (secret) => ({
    action: 'addIssuer',
    issuer,
    url,
    settings: { ...settings, ...secret },
  }));
}

export function onUpdateIssuer(
  request: UpdateIssuerRequest,
  call: UnaryCall<IssuerResponseIn>,
  issuers: Issuers,
): void {
  call.require(need.admin);
  const { name: issuer, settings: given, fields } = request;
  if (!given || fields.length === 0) throw invalidField('fields', 'must name at least one field of settings');
  const url = fields.includes('url') ? checkIssuerUrl(given.url) : undefined;
  const settings = settingsOf(given, fields);
  write(call, issuers, request, fields.includes('client_secret') ? given.clientSecret : '', (secret) => ({
    action: 'updateIssuer',
    issuer,
    url,
    settings: { ...settings, ...secret },
  }));
}

export function onDeleteIssuer({ name, requestId }: DeleteIssuerRequest, call: UnaryCall<DeleteIssuerResponseIn>) {
  call.require(need.admin);
  checkIssuerName(name);
  checkRequestId(requestId);
  changeAuth(call, { action: 'deleteIssuer', issuer: name }, requestId, (revision) => ({
    header: headerOf(call.replica, revision),
  }));
}

export function onGetIssuer(
  { name, read, reveal }: GetIssuerRequest,
  call: UnaryCall<IssuerResponseIn>,
  issuers: Issuers,
): void {
  call.require(need.admin);
  checkIssuerName(name);
  call.read(read, () => {
    if (!reveal) return call.reply(responseOf(call, issuers, name));
    const revealed = {
      ...responseOf(call, issuers, name),
      clientSecret: clientSecretOf(call.keyring, find(call, name)),
    };
    call.settle(call.audited(Promise.resolve(revealed), () => ({ action: 'issuer reveal', name })));
  });
}

export function onListIssuers(
  { read }: ListIssuersRequest,
  call: UnaryCall<ListIssuersResponseIn>,
  issuers: Issuers,
): void {
  call.require(need.admin);
  call.read(read, ({ auth, revision }) =>
    call.reply({
      header: headerOf(call.replica, revision),
      issuers: auth.issuers.all().map((issuer) => viewOf(issuers, issuer)),
    }),
  );
}

export function onTestIssuer(
  { name, jwt }: TestIssuerRequest,
  call: UnaryCall<TestIssuerResponseIn>,
  issuers: Issuers,
): void {
  call.require(need.admin);
  checkIssuerName(name);
  call.readAt(undefined, () => {
    const refreshed = call.audited(issuers.refresh(find(call, name)), () => ({ action: 'issuer test', name }));
    const tested = refreshed.then(() => (jwt === '' ? undefined : testJwt(call, find(call, name), jwt)));
    call.after(tested, (result) => call.reply({ ...responseOf(call, issuers, name), jwt: result }));
  });
}

/** Encrypts the client secret, if there is one, and replicates the change. */
function write(
  call: UnaryCall<IssuerResponseIn>,
  issuers: Issuers,
  { name, requestId }: { readonly name: string; readonly requestId: string },
  secret: string,
  changeOf: (secret?: Pick<IssuerSettings, 'encryptedSecret'>) => AuthChange,
): void {
  checkIssuerName(name);
  checkRequestId(requestId);
  const submit = (change: AuthChange): void =>
    changeAuth(call, change, requestId, () => responseOf(call, issuers, name));
  const encrypt = (): void =>
    call.after(dataKeyOf(call, ISSUER_NAMESPACE), (key) =>
      submit(changeOf({ encryptedSecret: encryptClientSecret(key, name, secret) })),
    );
  if (secret === '') submit(changeOf());
  else call.readAt(undefined, encrypt);
}

function find({ machine }: Access, name: string): Issuer {
  const issuer = machine.auth.issuers.get(name);
  if (!issuer) throw asError(issuerNotFound(name));
  return issuer;
}

function responseOf(call: Access, issuers: Issuers, name: string): IssuerResponseIn {
  return { header: headerOf(call.replica, call.revision), issuer: viewOf(issuers, find(call, name)) };
}

function viewOf(issuers: Issuers, issuer: Issuer): IssuerIn {
  return {
    name: issuer.name,
    settings: settingsView(issuer),
    hasClientSecret: issuer.encryptedSecret !== '',
    keys: keysOf(issuer).map(({ kid, kty }) => ({ id: kid, type: kty })),
    error: issuers.errorOf(issuer),
  };
}
