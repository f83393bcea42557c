import type { Member } from '../../wire/http/cluster.js';

export function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':'));
}

export function portOf(address: string): number {
  return Number(address.slice(address.lastIndexOf(':') + 1));
}

/** Suggests an unused name and addresses for a member that replaces `old` on `host`. */
export function successorOf(old: Member, members: readonly Member[], host: string) {
  const taken = new Set(members.flatMap(({ name, clientAddress, peerAddress }) => [name, clientAddress, peerAddress]));
  const take = (stem: string, from: number): string => {
    if (taken.has(`${stem}${from}`)) return take(stem, from + 1);
    taken.add(`${stem}${from}`);
    return `${stem}${from}`;
  };
  const highest = Math.max(1, ...members.map(({ name }) => Number(/\d{1,9}$/.exec(name)?.[0] ?? 0)));
  const bracketed = host.includes(':') && !host.startsWith('[') ? `[${host}]` : host;
  return {
    name: take(old.name.replace(/\d+$/, ''), highest + 1),
    client: take(`${bracketed}:`, portOf(old.clientAddress)),
    peer: take(`${bracketed}:`, portOf(old.peerAddress)),
  };
}
