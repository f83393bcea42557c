/** What a client needs of a settings file. To load the schema that checks all of it takes longer than a call to the cluster. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';
import { formatAddress, parseAddress } from '../base/address.js';
import { present } from '../base/assert.js';
import { readPeopleText } from '../base/people-text.js';
import { credentialFile, defaultCaFile } from './credential-files.js';

export interface Outline {
  /** Client addresses. */
  readonly endpoints: readonly string[];
  /** The file of the CA that the members trust. */
  readonly ca?: string | undefined;
}

interface Unchecked {
  readonly members: readonly { readonly client: string }[];
  readonly tls?: { readonly ca?: string };
}

/** @throws FatalError SETTINGS */
export async function outlineOf(file: string): Promise<Outline> {
  try {
    const { members, tls }: Unchecked = parse(readPeopleText(readFileSync(file)).text, { logLevel: 'error' });
    present(members[0], 'there is a member');
    return {
      endpoints: members.map(({ client }) => formatAddress(present(parseAddress(client), 'it is an address'))),
      ca: tls === undefined ? undefined : credentialFile(tls.ca ?? defaultCaFile, path.dirname(path.resolve(file)), ''),
    };
  } catch (error) {
    // The schema tells what is wrong, and in which line.
    (await import('./settings.js')).loadSettings(file);
    throw error;
  }
}
