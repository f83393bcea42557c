/** Looks up the version that a change replaces. */
import { reasonOf } from '../../../client/errors.js';
import type { ConfigClient, ConfigDocument } from '../../../client/index.js';
import type { Replaced } from '../../../terminal/files/value-check.js';
import type { DocumentName } from '../../../terminal/parse.js';

/** Errors that leave the previous version unknown. A caller may be allowed to write a document without reading it. */
const unknown = new Set<string | undefined>(['CONFIG_NOT_FOUND', 'PERMISSION_DENIED', 'LOGIN_REQUIRED']);

/** The stable version, without its value. Returns undefined if the document does not exist or may not be read. */
export async function stableVersion(config: ConfigClient, name: DocumentName): Promise<ConfigDocument | undefined> {
  try {
    const stable = (await config.history(name, { withoutValues: true })).find(({ release }) => !release);
    return stable?.deleted ? undefined : stable;
  } catch (error) {
    if (unknown.has(reasonOf(error))) return undefined;
    throw error;
  }
}

/** Reads the value of the stable version. A caller without read access has no write access either. */
export async function stableValue(config: ConfigClient, name: DocumentName): Promise<Replaced> {
  try {
    const stable = await config.get(name, { stable: true });
    return stable?.withheld ? 'unreadable' : stable && { bytes: stable.value, contentType: stable.contentType };
  } catch (error) {
    if (unknown.has(reasonOf(error))) return undefined;
    throw error;
  }
}
