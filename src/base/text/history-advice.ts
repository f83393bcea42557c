/** Advice for members whose data or settings belong to different clusters. Only a person knows which one matters. */
import { shellWord } from './shell-word.js';

export const twoClustersGuide = 'docs/operations/backup-and-repair.md#two-clusters-have-met';

interface Addresses {
  readonly name: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
}

/** Returns the command with which a member of a settings file joins the cluster at `endpoint`. */
export function joinCommand({ name, clientAddress, peerAddress }: Addresses, file: string, endpoint: string): string {
  const options = ['--settings', file, '--join', endpoint, '--client', clientAddress, '--peer', peerAddress];
  return ['quorate member --name', ...[name, ...options].map(shellWord)].join(' ');
}

/** Returns the command that gives a voter which has lost its data a new identity, under its name and addresses. */
export function replaceCommand({ name, clientAddress, peerAddress }: Addresses, ...options: string[]): string {
  const words = [name, name, '--client', clientAddress, '--peer', peerAddress, ...options];
  return ['quorate cluster replace', ...words.map(shellWord)].join(' ');
}

/** Returns a sentence and a space if the settings no longer list these members of the cluster, and otherwise nothing. */
export function renameAdvice(unlisted: readonly string[]): string {
  if (unlisted.length === 0) return '';
  return `If you renamed ${unlisted.join(' or ')}, undo that, because a member cannot be renamed. `;
}
