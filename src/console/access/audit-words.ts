import type { AuditEntry } from '../../wire/http/access.js';
import { number } from '../text/words.js';

const descriptions: Readonly<Partial<Record<string, (entry: AuditEntry) => string>>> = {
  'config put': ({ name, detail }) => `published ${withDetail(name, detail)}`,
  'config delete': ({ name }) => `deleted ${name}`,
  'config rollback': ({ name, detail }) => `rolled back ${withDetail(name, detail)}`,
  'key put': ({ name }) => `wrote key ${name}`,
  'key delete': ({ name }) => `deleted key ${name}`,
  'service register': ({ name, detail }) => `registered ${withDetail(name, detail)}`,
  'service deregister': ({ name, detail }) => `deregistered ${withDetail(name, detail)}`,
  'service status': ({ name, detail }) => `changed an instance status in ${withDetail(name, detail)}`,
  'service settings': ({ name }) => `changed the settings of ${name}`,
  'user add': ({ name }) => `added user ${name}`,
  'user roles': ({ name, detail }) => `set the roles of ${name} from its groups: ${detail || 'none'}`,
  'user delete': ({ name }) => `deleted user ${name}`,
  'user password': ({ name }) => `set the password of ${name}`,
  'user grant': ({ name, detail }) => `granted role ${detail} to ${name}`,
  'user revoke': ({ name, detail }) => `revoked role ${detail} from ${name}`,
  'role add': ({ name }) => `added role ${name}`,
  'role delete': ({ name }) => `deleted role ${name}`,
  'role grant': ({ name, detail }) => `granted ${detail} to role ${name}`,
  'role revoke': ({ name, detail }) => `revoked ${detail} from role ${name}`,
  'auth enable': () => 'enabled authentication',
  'auth disable': () => 'disabled authentication',
  'auth rotate': () => 'rotated the session signing key',
  'token add': ({ name, detail }) => (detail ? `created rule ${name} for ${detail}` : `created token ${name}`),
  'token exchange': () => 'exchanged a JWT for a token',
  'token narrow': ({ name, detail }) => `revoked ${detail} from token ${name}`,
  'token revoke': ({ name }) => `revoked token ${name}`,
  'issuer add': ({ name }) => `added issuer ${name}`,
  'issuer set': ({ name, detail }) => `changed issuer ${withDetail(name, detail)}`,
  'issuer map': ({ name, detail }) => `mapped ${detail} for issuer ${name}`,
  'issuer remove': ({ name }) => `removed issuer ${name}`,
  'issuer test': ({ name }) => `tested issuer ${name}`,
  login: () => 'logged in',
  logout: () => 'logged out',
};

/** Describes an audit entry. Uncommon and unsuccessful actions use the wording of `quorate audit`. */
export function describeAuditEntry(entry: AuditEntry): string {
  const { action, name, detail, outcome, count } = entry;
  const attempted = withDetail(`${action} ${name}`.trim(), detail);
  if (outcome === 'ok') return descriptions[action]?.(entry) ?? attempted;
  if (outcome === 'unknown') return `outcome unknown: ${attempted}`;
  return `denied${count > 1 ? ` ${number(count)} times` : ''}: ${attempted}`;
}

function withDetail(text: string, detail: string): string {
  return detail === '' ? text : `${text}, ${detail}`;
}
