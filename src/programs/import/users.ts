/** Imports etcd's users and roles. It only adds: existing users and roles with the same name are not changed. */
import { QuorateError } from '../../base/errors.js';
import type { QuorateClient } from '../../client/index.js';
import { grantOf } from '../../core/model/etcd-permission.js';
import { grantText } from '../../core/model/grant-text.js';
import { ANONYMOUS_ROLE, DNS_ROLE, ROOT_ROLE } from '../../core/model/users.js';
import { shown } from '../../core/model/validate.js';
import { CommandError, CommandExit, exitCodeOf } from '../../terminal/exit-codes.js';
import { authService } from '../../wire/proto/gen/etcd.js';
import type { EtcdServer } from './etcd-server.js';

export interface ImportedUsers {
  /** The users that were added, by their names in the cluster. */
  readonly users: string[];
  readonly roles: string[];
  /** Messages about differences from etcd, and about remaining manual steps. */
  readonly notes: string[];
}

export class UsersImport {
  private readonly done: ImportedUsers = { users: [], roles: [], notes: [] };
  /** Maps each etcd role to the cluster role with the same permissions. */
  private readonly counterparts = new Map<string, string>();

  constructor(
    private readonly etcd: EtcdServer,
    private readonly auth: QuorateClient['auth'],
    private readonly signal: AbortSignal,
  ) {}

  /** If the user lacks permission to copy users and roles, adds a note and lets the import continue. */
  async run(): Promise<ImportedUsers> {
    try {
      await this.copy();
    } catch (error) {
      if (exitCodeOf(error) !== CommandExit.DENIED) throw error;
      this.note(
        'skipped: users and roles; importing them requires the role root in etcd and the "admin" permission in the cluster',
      );
    }
    return this.done;
  }

  private async copy(): Promise<void> {
    const { etcd, auth, done } = this;
    const { roles } = await etcd.call(authService.roleList, {});
    const { users } = await etcd.call(authService.userList, {});
    if (roles.length + users.length === 0) return;
    const { enabled } = await auth.whoAmI();
    const ownRoles = new Map((await auth.roles()).map(({ name, grants }) => [name, grants]));
    const ownUsers = new Map((await auth.users()).map((user) => [user.name, user.roles]));
    // In Quorate, root also covers documents and services. With authentication enabled, never add administrators.
    if (!enabled) this.counterparts.set(ROOT_ROLE, ROOT_ROLE);
    await this.each(
      'role',
      roles.filter((role) => role !== ROOT_ROLE),
      (role) => this.copyRole(role, ownRoles),
    );
    await this.each('user', users, (user) => this.copyUser(user, ownUsers.get(user)));
    if (done.users.length === 0) return;
    this.note(
      `etcd does not export passwords: set them with "quorate user passwd NAME" for ${listed(done.users)}; users who authenticate by client certificate need none`,
    );
    if (!enabled)
      this.note(
        'authentication is still disabled: anyone who can connect has full access until you run "quorate auth enable"',
      );
  }

  /** Copies each user or role, skipping any that exceeds a limit of the cluster. */
  private async each(kind: string, names: readonly string[], copy: (name: string) => Promise<void>): Promise<void> {
    for (const name of names) {
      if (this.signal.aborted) throw new CommandError('interrupted; run the same command again to resume');
      try {
        await copy(name);
      } catch (error) {
        if (!(error instanceof QuorateError && ['INVALID_FIELD', 'AUTH_LIMIT'].includes(error.reason))) throw error;
        this.note(`skipped: ${kind} ${shown(name)}: ${error.message}`);
      }
    }
  }

  private async copyRole(role: string, ownRoles: Map<string, readonly string[]>): Promise<void> {
    const name = role === ANONYMOUS_ROLE || role === DNS_ROLE ? `etcd-${role}` : role;
    const grants = await this.grantsOf(role);
    const own = ownRoles.get(name);
    if (own && !isSameSet(own, grants)) {
      this.note(
        `left alone: role ${shown(name)}, which has different permissions in the cluster; it is not assigned to imported users`,
      );
      return;
    }
    if (!own) {
      await this.auth.addRole(name, grants);
      ownRoles.set(name, grants);
      this.done.roles.push(name);
      if (name !== role)
        this.note(
          `role ${shown(role)} was imported as ${shown(name)}: the original name is reserved for unauthenticated clients`,
        );
    }
    this.counterparts.set(role, name);
  }

  /** Older etcd versions can store permissions that start at the empty key, or that allow nothing. */
  private async grantsOf(role: string): Promise<string[]> {
    const { perm } = await this.etcd.call(authService.roleGet, { role });
    return perm.flatMap(({ permType, key, range_end }) => {
      const grant = grantOf({
        permType,
        key: key.length === 0 && range_end.length > 0 ? Buffer.of(0) : key,
        range_end,
      });
      return grant ? [grantText(grant)] : [];
    });
  }

  private async copyUser(name: string, own: readonly string[] | undefined): Promise<void> {
    const { roles: etcdRoles } = await this.etcd.call(authService.userGet, { name });
    const { counterparts } = this;
    if (own) {
      if (
        !isSameSet(
          own,
          etcdRoles.map((role) => counterparts.get(role) ?? role),
        )
      )
        this.note(
          `left alone: user ${shown(name)}, who has the roles ${listed(own)} in the cluster and ${listed(etcdRoles)} in etcd`,
        );
      return;
    }
    const roles = etcdRoles.flatMap((role) => counterparts.get(role) ?? []);
    await this.auth.addUser(name, { roles });
    this.done.users.push(name);
    const missing = etcdRoles.filter((role) => !counterparts.has(role));
    if (missing.length > 0)
      this.note(
        `user ${shown(name)} was imported without the roles ${listed(missing)}; an administrator can assign them`,
      );
    if (roles.includes(ROOT_ROLE))
      this.note(`user ${shown(name)} has the role root, which also gives full access to documents and services`);
  }

  private note(message: string): void {
    this.done.notes.push(message);
  }
}

function isSameSet(a: readonly string[], b: readonly string[]): boolean {
  const { size } = new Set([...a, ...b]);
  return new Set(a).size === size && new Set(b).size === size;
}

function listed(names: readonly string[]): string {
  return names.map(shown).join(', ') || '(none)';
}
