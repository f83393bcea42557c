/** Brings an etcd's users and roles. It only adds: what the cluster has under the same name stays as it is. */
import { QuorateError } from '../../base/errors.js';
import type { QuorateClient } from '../../client/index.js';
import { grantOf } from '../../core/model/etcd-permission.js';
import { grantText } from '../../core/model/grant-text.js';
import { ANONYMOUS_ROLE, DNS_ROLE, ROOT_ROLE } from '../../core/model/users.js';
import { shown } from '../../core/model/validate.js';
import { authService } from '../../wire/proto/gen/etcd.js';
import { CommandError, CommandExit, exitCodeOf } from '../exit-codes.js';
import type { EtcdServer } from './etcd-server.js';

export interface ImportedUsers {
  /** That were added, by their names in the cluster. */
  readonly users: string[];
  readonly roles: string[];
  /** What is not as at the etcd, and what is left to do. */
  readonly notes: string[];
}

export class UsersImport {
  private readonly done: ImportedUsers = { users: [], roles: [], notes: [] };
  /** For a role of the etcd, that of the cluster which allows the same. */
  private readonly counterparts = new Map<string, string>();

  constructor(
    private readonly etcd: EtcdServer,
    private readonly auth: QuorateClient['auth'],
    private readonly signal: AbortSignal,
  ) {}

  /** Who may copy only keys is told so, and goes on. */
  async run(): Promise<ImportedUsers> {
    try {
      await this.copy();
    } catch (error) {
      if (error instanceof QuorateError && ['LEVEL_NOT_KNOWN', 'UNIMPLEMENTED'].includes(error.reason))
        this.note('left out: users and roles, which need all members updated and "quorate cluster upgrade"');
      else if (exitCodeOf(error) === CommandExit.DENIED)
        this.note(
          'left out: users and roles, which need the role root at the etcd and the grant "admin" in the cluster',
        );
      else throw error;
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
    // Here root has all documents and services, too: a cluster that has administrators chooses further ones itself.
    if (!enabled) this.counterparts.set(ROOT_ROLE, ROOT_ROLE);
    await this.each(
      'role',
      roles.filter((role) => role !== ROOT_ROLE),
      (role) => this.copyRole(role, ownRoles),
    );
    await this.each('user', users, (user) => this.copyUser(user, ownUsers.get(user)));
    if (done.users.length === 0) return;
    this.note(
      `etcd gives no passwords away: set them with "quorate user passwd NAME" for ${listed(done.users)}; certificates of these names need none`,
    );
    if (!enabled) this.note('users are still off, and everybody may do everything until "quorate auth enable"');
  }

  /** One that is past a limit of the cluster does not hold up the others. */
  private async each(kind: string, names: readonly string[], copy: (name: string) => Promise<void>): Promise<void> {
    for (const name of names) {
      if (this.signal.aborted) throw new CommandError('interrupted; the same command goes on from there');
      try {
        await copy(name);
      } catch (error) {
        if (!(error instanceof QuorateError && ['INVALID_FIELD', 'AUTH_LIMIT'].includes(error.reason))) throw error;
        this.note(`left out: ${kind} ${shown(name)}: ${error.message}`);
      }
    }
  }

  private async copyRole(role: string, ownRoles: Map<string, readonly string[]>): Promise<void> {
    const name = role === ANONYMOUS_ROLE || role === DNS_ROLE ? `etcd-${role}` : role;
    const grants = await this.grantsOf(role);
    const own = ownRoles.get(name);
    if (own && !isSameSet(own, grants)) {
      this.note(`left alone: role ${shown(name)}, which has other grants in the cluster; nobody is given it`);
      return;
    }
    if (!own) {
      await this.auth.addRole(name, grants);
      ownRoles.set(name, grants);
      this.done.roles.push(name);
      if (name !== role)
        this.note(`role ${shown(role)} is called ${shown(name)} here: its own name is for callers without a name`);
    }
    this.counterparts.set(role, name);
  }

  /** Older etcds keep permissions that begin at the empty key, and some that allow nothing. */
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
    const { roles: atEtcd } = await this.etcd.call(authService.userGet, { name });
    const { counterparts } = this;
    if (own) {
      if (
        !isSameSet(
          own,
          atEtcd.map((role) => counterparts.get(role) ?? role),
        )
      )
        this.note(
          `left alone: user ${shown(name)}, who has the roles ${listed(own)} in the cluster and ${listed(atEtcd)} at the etcd`,
        );
      return;
    }
    const roles = atEtcd.flatMap((role) => counterparts.get(role) ?? []);
    await this.auth.addUser(name, { roles });
    this.done.users.push(name);
    const lacking = atEtcd.filter((role) => !counterparts.has(role));
    if (lacking.length > 0)
      this.note(`user ${shown(name)} came without the roles ${listed(lacking)}; an administrator may give them`);
    if (roles.includes(ROOT_ROLE))
      this.note(`user ${shown(name)} has the role root, and so documents and services too`);
  }

  private note(sentence: string): void {
    this.done.notes.push(sentence);
  }
}

function isSameSet(a: readonly string[], b: readonly string[]): boolean {
  const { size } = new Set([...a, ...b]);
  return new Set(a).size === size && new Set(b).size === size;
}

function listed(names: readonly string[]): string {
  return names.map(shown).join(', ') || '(none)';
}
