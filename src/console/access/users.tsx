import type { Role, User } from '../../wire/http/access.js';
import { api } from '../data/api.js';
import { readPages } from '../data/pages.js';
import { useLive } from '../data/use-live.js';
import { useSlowPoll } from '../data/use-slow-poll.js';
import { hrefWith, setQuery } from '../frame/router.js';
import { list } from '../text/words.js';
import { Empty } from '../ui/empty.js';
import { useParameter } from '../ui/filters.js';
import { Section } from '../ui/layout.js';
import { ReadFailure } from '../ui/notice.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { NewUserDialog, UserDialog } from './user-dialogs.js';

/** The built-in role, which the API may not list. */
const root: Role = { name: 'root', grants: ['admin'] };
const none = <span class="faint">none</span>;

const userColumns: Column<User>[] = [
  { title: 'User', names: true, cell: ({ name }) => <a href={hrefWith({ user: name })}>{name}</a> },
  { title: 'Roles', cellClass: 'breaks', cell: ({ roles }) => roles.join(', ') || none },
];

const roleColumns: Column<Role>[] = [
  { title: 'Role', names: true, cell: ({ name }) => name },
  { title: 'Permissions', cellClass: 'breaks', cell: ({ grants }) => list(grants) || none },
];

export function Users({ adding, onAdded }: { adding: boolean; onAdded: () => void }) {
  const live = useLive(readUsersAndRoles, [], useSlowPoll());
  const { users, roles } = live.data ?? {};
  const wanted = useParameter('user');
  const chosen = users?.find(({ name }) => name === wanted);
  if (live.error && !live.data) return <ReadFailure what="the users" of={live} />;
  return (
    <div>
      <Section title="Users">
        <Table
          label="Users"
          columns={userColumns}
          rows={users}
          keyOf={({ name }) => name}
          empty={<Empty>No users yet.</Empty>}
        />
      </Section>
      <Section title="Roles">
        <Table label="Roles" columns={roleColumns} rows={roles} keyOf={({ name }) => name} />
      </Section>
      {roles && adding && <NewUserDialog roles={roles} onClose={onAdded} />}
      {roles && chosen && (
        <UserDialog key={wanted} user={chosen} roles={roles} onClose={() => setQuery({ user: undefined })} />
      )}
    </div>
  );
}

async function readUsersAndRoles() {
  const [users, roles] = await Promise.all([
    readPages((pageToken) => api('GET /users', { pageToken })),
    readPages((pageToken) => api('GET /roles', { pageToken })),
  ]);
  const made = roles.flatMap((page) => page.roles).filter(({ name }) => name !== root.name);
  return { users: users.flatMap((page) => page.users), roles: [...made, root] };
}
