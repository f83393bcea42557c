/** Finds the grants, tokens and webhook filters that end with a namespace, so that the name's next owner gets none. */
import type { Steps } from '../../base/async/steps.js';
import { visibleName } from '../../base/text/visible-name.js';
import { wallNow } from '../../base/wall-clock.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { AuthChange } from '../../core/machine/commands/change-auth.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Grant } from '../../core/model/grant.js';
import { grantText } from '../../core/model/grant-text.js';
import type { Role, Token } from '../../core/model/users.js';
import type { RemovedAccess } from '../../wire/http/namespaces.js';
import { someOf } from '../changes/some-of.js';
import { reachOf } from './grant-reach.js';

export interface Revocation {
  readonly item: RemovedAccess;
  readonly command: Command;
}

export function* grantRevocations({ auth }: StateMachine, namespace: string): Steps<Revocation[]> {
  const nowMs = wallNow();
  // A derived token follows its rule.
  const tokens = auth.tokens.all(({ derived, expiresAtMs }) => !derived && expiresAtMs > nowMs);
  const found: Revocation[] = [];
  const insideOf = ({ grants }: Role | Token) => grants.filter((grant) => reachOf([namespace], grant) === 'only');
  for (const role of auth.roles.all()) {
    const inside = insideOf(role);
    if (inside.length > 0) found.push(ofRole(role, inside));
    yield;
  }
  for (const token of tokens) {
    const inside = insideOf(token);
    if (inside.length > 0) found.push(ofToken(token, inside, namespace));
    yield;
  }
  return found;
}

function ofRole({ name }: Role, grants: readonly Grant[]): Revocation {
  return {
    item: { kind: 'grant', name, user: '', description: `role ${visibleName(name)} loses ${quoted(grants)}` },
    command: changeAuth({ action: 'revokeGrants', role: name, grants }),
  };
}

function ofToken({ user, name, rule, grants }: Token, inside: readonly Grant[], namespace: string): Revocation {
  const isWhole = inside.length === grants.length;
  const wider = grants.filter((grant) => reachOf([namespace], grant) === 'wider');
  const loss = `loses ${quoted(inside)}${wider.length > 0 ? `, but keeps ${quoted(wider)}` : ''}`;
  const description = `${rule ? 'rule' : 'token'} ${visibleName(name)} of ${visibleName(user)} ${isWhole ? 'is revoked' : loss}`;
  return {
    item: { kind: 'token', name, user, description },
    command: changeAuth(
      isWhole ? { action: 'revokeToken', user, name } : { action: 'narrowToken', user, name, grants: inside },
    ),
  };
}

/** An empty filter would stand for every namespace, so a webhook that names no other is removed. */
export function webhookRevocations({ webhooks }: StateMachine, namespace: string): Revocation[] {
  return webhooks.all
    .filter(({ namespaces }) => namespaces.includes(namespace))
    .map(({ name, namespaces: before }): Revocation => {
      const namespaces = before.filter((each) => each !== namespace);
      const isWhole = namespaces.length === 0;
      const description = `webhook ${name} ${isWhole ? 'is removed' : `keeps only ${someOf(namespaces)}`}`;
      const change = isWhole
        ? ({ action: 'delete' } as const)
        : ({ action: 'update', settings: { namespaces } } as const);
      return {
        item: { kind: 'webhook', name, user: '', description },
        command: { kind: 'changeWebhook', name, ...change },
      };
    });
}

function changeAuth(change: AuthChange): Command {
  return { kind: 'changeAuth', change };
}

function quoted(grants: readonly Grant[]): string {
  return someOf(grants.map((grant) => `"${grantText(grant)}"`));
}
