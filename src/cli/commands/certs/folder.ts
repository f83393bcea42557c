/** What the commands around certificates share. The library that makes them is loaded with the first use: no other command pays for it. */

import { isIPv6 } from 'node:net';
import path from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { isHost } from '../../../base/address.js';
import { settingsFileOf } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { filePath, positive } from '../../parse.js';
import type { CertificateFolder } from '../../pki/folder.js';

export interface FolderOptions {
  readonly dir: string;
}

export interface LastingOptions extends FolderOptions {
  readonly days: number | undefined;
}

export function withFolder(command: Command): Command {
  return command
    .option('--dir <directory>', 'folder of the CA (default: certs, beside the settings file)', filePath)
    .hook('preAction', (self) => {
      self.opts().dir ??= path.join(path.dirname(settingsFileOf(self)), 'certs');
    });
}

export function withDays(command: Command): Command {
  return withFolder(command).option(
    '--days <number>',
    'how long it is valid (default: 825, the most that all take)',
    positive,
  );
}

export async function openFolder({ dir }: FolderOptions): Promise<CertificateFolder> {
  const { CertificateFolder: Folder } = await import('../../pki/folder.js');
  return new Folder(dir);
}

/** @throws CommandError when there is no CA */
export async function openAuthority(options: FolderOptions) {
  const folder = await openFolder(options);
  try {
    return { folder, authority: folder.authority };
  } catch (error) {
    throw new CommandError(error instanceof Error ? error.message : String(error), CommandExit.NOT_FOUND);
  }
}

/** A name as settings take it. */
export function nodeName(text: string): string {
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/.test(text))
    throw new InvalidArgumentError('A name has letters, digits, ".", "_" and "-", and begins with a letter or digit.');
  return text;
}

/** One whose files are none of the folder's own. */
export function memberName(text: string): string {
  if (/^(ca$|client-)/i.test(text))
    throw new InvalidArgumentError(
      `The files of the folder would be overwritten: certificates for "${text}" need another folder.`,
    );
  return nodeName(text);
}

export function host(text: string): string {
  if (!isHost(text) && !isIPv6(text))
    throw new InvalidArgumentError('An address is a host name or an IP address, without a port.');
  return text;
}

export function hosts(text: string, previous: readonly string[] = []): string[] {
  return [...previous, host(text)];
}
