/** Once a cluster exists, its log defines the members. The list in the settings file only sets their addresses. */
import { namesText } from '../base/conditions/text.js';
import type { Membership } from '../core/raft/types.js';
import { memberIdOf } from './settings/identity.js';
import type { MemberSettings, Settings } from './settings/settings.js';

/** Returns the listed members that the cluster has never had. */
export function neverJoined(
  listed: readonly MemberSettings[],
  { records = [], removed = [] }: Membership,
): MemberSettings[] {
  return listed.filter(({ id, name }) => !removed.includes(id) && !records.some((each) => each.name === name));
}

export function namesOf(members: readonly { readonly name: string }[]): string {
  return namesText(members.map(({ name }) => name).sort());
}

/** Returns a warning if the list has been edited since the bootstrap. Members that joined or were removed are no edit. */
export function ignoredEdits({ members, clusterName, file }: Settings, stored: Membership): string | undefined {
  const { records } = stored;
  if (!records) return undefined;
  const added = neverJoined(members, stored);
  const dropped = records.filter(
    ({ id, name }) => id === memberIdOf(clusterName, name) && !members.some((each) => each.name === name),
  );
  const edits = [
    ...(added.length > 0 ? [`add ${namesOf(added)} with "quorate member --join"`] : []),
    ...(dropped.length > 0 ? [`remove ${namesOf(dropped)} with "quorate cluster remove"`] : []),
  ];
  if (edits.length === 0) return undefined;
  return `${file} lists ${namesOf(members)}, but the cluster's members are ${namesOf(records)}, and editing the file does not change them: ${edits.join(', and ')}`;
}
