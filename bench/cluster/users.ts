import { authService, type ChangeAuthRequestIn } from '../../src/wire/proto/gen/quorate.js';
import { ask } from '../driver/ask.js';
import { sessions } from '../driver/connection.js';

export const benchUser = { user: 'bench', password: 'of the bench' };

/** Permission checks are skipped for administrators, so the load runs as a user with a typical team's grants. */
const grants = [
  'key readwrite *',
  'service register *',
  ...Array.from({ length: 20 }, (_, n) => `config write team${n}`),
];

/** Enables authentication, and with it the audit log, then logs the load generator in to these members. */
export async function enableUsers(addresses: readonly string[]): Promise<void> {
  const [address = ''] = addresses;
  const changes: readonly ChangeAuthRequestIn[] = [
    { addRole: { name: 'load', grants } },
    { addUser: { ...benchUser, roles: ['load'] } },
    { enable: { user: 'root', password: 'of root' } },
  ];
  for (const change of changes) await ask(address, authService.change, change);
  const { session } = await ask(address, authService.login, benchUser);
  for (const each of addresses) sessions.set(each, session);
}
