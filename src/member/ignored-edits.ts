/** Once a cluster exists, its log defines the members. The list in the settings file only sets their addresses. */
import { namesText } from '../base/conditions/text.js';
import type { Membership } from '../core/raft/types.js';
import { memberIdOf } from './settings/identity.js';
import type { Settings } from './settings/settings.js';

/** Returns a warning if the list has been edited since the bootstrap. Members that joined or were removed are no edit. */
export function ignoredEdits({ members, clusterName, file }: Settings, stored: Membership): string | undefined {
  const { records, removed = [] } = stored;
  if (!records) return undefined;
  const added = members.filter(({ id, name }) => !removed.includes(id) && !records.some((each) => each.name === name));
  const dropped = records.filter(
    ({ id, name }) => id === memberIdOf(clusterName, name) && !members.some((each) => each.name === name),
  );
  const names = (list: readonly { readonly name: string }[]): string => namesText(list.map(({ name }) => name).sort());
  const edits = [
    ...(added.length > 0 ? [`add ${names(added)} with "quorate member --join"`] : []),
    ...(dropped.length > 0 ? [`remove ${names(dropped)} with "quorate cluster remove"`] : []),
  ];
  if (edits.length === 0) return undefined;
  return `${file} lists ${names(members)}, but the cluster's members are ${names(records)}, and editing the file does not change them: ${edits.join(', and ')}`;
}
