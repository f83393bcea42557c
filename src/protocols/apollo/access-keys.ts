/**
 * Apollo's access keys. Verifying an HMAC takes the key itself, so a key cannot be a password or a token, of which only
 * hashes are stored. An app's keys are an encrypted document instead. They only identify the app's user, whose roles
 * decide what it may read, and no other protocol accepts them.
 */

import { createHmac } from 'node:crypto';
import { QuorateError } from '../../base/errors.js';
import { type Principal, UNKNOWN_CALLER } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { wallNow } from '../../base/wall-clock.js';
import { accessKeyNamespace, apolloUserPrefix } from '../../core/model/apollo-names.js';
import { type ConfigVersion, type DocumentName, fullName } from '../../core/model/config-keys.js';
import { need } from '../../core/model/grant.js';
import { grantText } from '../../core/model/grant-text.js';
import { isSecret } from '../../core/model/secret.js';
import { targetOf } from '../../net/http/target.js';
import { isSameSecret } from '../../server/auth/authenticator.js';
import type { HttpCall } from '../../server/http/http-call.js';

/** Checks one request against its app's access keys. */
export class AccessKeyCheck {
  /** The document that holds the keys, one per line. */
  readonly document: DocumentName;
  private readonly userName: string;
  private readonly signature: string | undefined;
  private readonly arrivedAtMs = wallNow();

  constructor(
    private readonly call: HttpCall,
    private readonly namespace: string,
    private readonly app: string,
  ) {
    this.document = { namespace: accessKeyNamespace, key: `${namespace}/${app}` };
    this.userName = `${apolloUserPrefix}${namespace}/${app}`;
    this.signature = /^Apollo [^:]*:(.*)$/.exec(call.request.headers.authorization ?? '')?.[1];
    if (this.signature !== undefined) call.caller.findSigner = () => this.signer();
  }

  /**
   * Checks the request against the current keys. Call it again after each wait, because a key may have been revoked.
   * @throws QuorateError LOGIN_FAILED, MASTER_KEY_MISSING, SECRET_DAMAGED
   */
  check(): void {
    const problem = this.problem();
    if (problem === undefined) return;
    const required = grantText(need.documents('read', this.namespace, `${this.app}/`));
    throw new QuorateError('LOGIN_FAILED', problem, { need: required });
  }

  private get stored(): ConfigVersion | undefined {
    return this.call.machine.config(this.document.namespace, this.document.key);
  }

  private get user(): Principal | undefined {
    return this.call.machine.auth.users.get(this.userName)?.id;
  }

  /** As in Apollo, the signature is ignored if the app has no keys. */
  private signer(): Principal | undefined {
    const { stored } = this;
    if (!stored) return undefined;
    return (this.signatureProblem(stored) === undefined ? this.user : undefined) ?? UNKNOWN_CALLER;
  }

  private problem(): string | undefined {
    const { stored, app } = this;
    const { caller, machine } = this.call;
    if (!stored) return caller.isSigned ? `the access keys of app ${app} were deleted` : undefined;
    if (this.signature === undefined)
      return caller.isAnonymous ? `app ${app} requires an access key; set apollo.access-key.secret` : undefined;
    const lacksUser = machine.auth.enabled && this.user === undefined;
    return (
      this.signatureProblem(stored) ??
      (lacksUser ? `the access key is valid, but its user does not exist; create the user ${this.userName}` : undefined)
    );
  }

  private signatureProblem(stored: ConfigVersion): string | undefined {
    const { request, keyring } = this.call;
    const name = fullName(this.document);
    if (!isSecret(stored))
      return `${name} is not encrypted, so its access keys are not accepted; publish it with --secret`;
    const timestamp = String(request.headers.timestamp);
    const maxSkewMs = limits.apolloClockSkewMs;
    if (!/^\d+$/.test(timestamp) || Math.abs(this.arrivedAtMs - Number(timestamp)) > maxSkewMs)
      return `the Timestamp header is missing or more than ${maxSkewMs / 1_000} s off; check the client's clock`;
    const keys = decodeTextFile(keyring.open(stored))
      .text.trim()
      .split(/\s+/, limits.apolloAccessKeys + 1);
    if (keys.length > limits.apolloAccessKeys || keys.some(({ length }) => length < limits.apolloMinKeyLength))
      return (
        `${name} must have at most ${limits.apolloAccessKeys} access keys, ` +
        `one per line, of at least ${limits.apolloMinKeyLength} characters each`
      );
    const { path, query } = targetOf(request);
    const target = query === '' ? path : `${path}?${query}`;
    // Some clients sign only the part that they append to the server's URL.
    const targets = [target, target.replace(/^(?:\/apollo\/[^/]+)?\/+/, '/')];
    const signatures = keys.flatMap((key) =>
      targets.map((each) => createHmac('sha1', key).update(`${timestamp}\n${each}`).digest('base64')),
    );
    const isValid = signatures.some((each) => isSameSecret(each, this.signature ?? ''));
    return isValid ? undefined : `the signature matches no access key of app ${this.app}`;
  }
}
