import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { accessKeyNamespace } from '../../core/model/apollo-names.js';
import { type Consumer, checkConsumer } from '../../core/model/consumer.js';
import { need } from '../../core/model/grant.js';
import { checkLabel, checkNamespace, invalidField, shown } from '../../core/model/validate.js';
import type { HttpCall, HttpDialect } from '../../server/http/http-call.js';
import { textFailure } from '../../server/http/text-failure.js';
import { AccessKeyCheck } from './access-keys.js';
import { isAppId, storedAppId } from './app-id.js';

/** Failures are never 404, which would make a client give up instead of trying the next member. */
export const dialect: HttpDialect = { errorResponse: textFailure, waitMs: limits.apolloWaitMs, omitsChallenge: true };

/** The headers of a response. Documents are user content, which a browser must neither run nor cache. */
export function headersOf(mediaType: string): Record<string, string> {
  return {
    'content-type': `${mediaType};charset=UTF-8`,
    'cache-control': 'no-store',
    'content-security-policy': 'sandbox',
    'x-content-type-options': 'nosniff',
  };
}

/** Copies text that outlives the request, because a slice would keep the whole URL alive. */
export function copyOf(text: string): string {
  return Buffer.from(text).toString();
}

/** The attributes that decide which documents a client reads. */
export interface Reader {
  readonly namespace: string;
  readonly app: string;
  readonly cluster: string;
  readonly dataCenter: string;
}

/** A request for an app's documents. Create it before the call is served, because it identifies the caller. */
export class ApolloRequest implements Reader {
  readonly namespace: string;
  /** The app ID as the client spelled it, which responses repeat. */
  readonly givenApp: string;
  /** The app ID as it is stored. */
  readonly app: string;
  readonly cluster: string;
  readonly dataCenter: string;
  readonly ip: string;
  readonly accessKey: AccessKeyCheck;

  constructor(readonly call: HttpCall) {
    const { values, query } = call;
    this.namespace = copyOf(values.namespace ?? '');
    this.givenApp = copyOf(values.app ?? query.get('appId') ?? '');
    this.app = storedAppId(call.machine, this.namespace, this.givenApp);
    this.cluster = copyOf(values.cluster ?? (query.get('cluster') || 'default'));
    this.dataCenter = copyOf(query.get('dataCenter') ?? '');
    this.ip = copyOf(query.get('ip') || call.caller.origin.address);
    this.accessKey = new AccessKeyCheck(call, this.namespace, this.app);
  }

  /** Validates the request, and requires permission to read the app's documents. */
  authorize(): void {
    const { namespace, app } = this;
    checkNamespace(namespace);
    if (!isAppId(app)) throw invalidField('appId', `${shown(app)} must consist of letters, digits and . _ -`);
    checkLabel(`${app}@${this.ip}`, 'appId with ip');
    checkLabel(this.cluster, 'cluster');
    checkLabel(this.dataCenter, 'dataCenter');
    if (namespace === accessKeyNamespace)
      throw new QuorateError('PERMISSION_DENIED', `namespace ${namespace} is not served to Apollo clients`);
    this.accessKey.check();
    this.call.require(need.documents('read', namespace, `${app}/`));
  }

  /** Identifies the client among those of all users and namespaces. */
  get clientId(): string {
    return JSON.stringify([this.call.caller.userName, this.namespace, this.app, this.ip]);
  }

  /** The client ID of a request from the same address that has no `ip`. */
  get gatewayId(): string {
    return JSON.stringify([this.call.caller.userName, this.namespace, this.app, this.call.caller.origin.address]);
  }

  get namesIp(): boolean {
    return Boolean(this.call.query.get('ip'));
  }

  /** @throws QuorateError INVALID_FIELD */
  consumer(label: string): Consumer {
    checkLabel(label, 'label');
    const { app, ip, cluster, dataCenter: idc } = this;
    const labels = { app, ip, cluster, ...(idc && { idc }), ...(label && { label }) };
    const consumer = { name: `${app}@${ip}`, service: '', instance: '', zone: '', version: '', labels, holds: [] };
    checkConsumer(consumer);
    return consumer;
  }
}
