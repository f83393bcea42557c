/** What a change takes over from the version before it, and what it leaves behind. */
import { reasonOf } from '../../../client/errors.js';
import type { ConfigClient, ConfigDocument, PublishChange } from '../../../client/index.js';
import { fullName } from '../../../model/config-keys.js';
import type { DocumentName } from '../../parse.js';
import { escapeControls } from '../../table.js';
import type { GivenContent } from './content-options.js';

/** It keeps the content type unless one is given. */
export async function changeOf(
  config: ConfigClient,
  name: DocumentName,
  content?: GivenContent,
): Promise<PublishChange> {
  if (!content) return { name, delete: true };
  return { name, ...content, contentType: content.contentType ?? forAll(await versionsOf(config, name))?.contentType };
}

/** What the author of a put may not expect of the version that it has made. */
export async function surprisesOf(
  config: ConfigClient,
  name: DocumentName,
  content: GivenContent,
  version: number,
): Promise<string[]> {
  // The put has succeeded, so this must not fail the command.
  const former = forAll(await versionsOf(config, name, version).catch(() => []));
  if (!former || former.deleted) return [];
  const surprises: string[] = [];
  if (former.contentType && content.contentType === undefined)
    surprises.push(
      `version ${former.version} was ${escapeControls(former.contentType)}, this one has no type and programs get text: give --content-type`,
    );
  if (content.secret && !former.secret)
    surprises.push(
      `older versions stay open: "quorate config forget ${fullName(name)} --version ${former.version}" empties the last`,
    );
  return surprises;
}

function forAll(versions: readonly ConfigDocument[]): ConfigDocument | undefined {
  return versions.find(({ release }) => !release);
}

/** Without reading the values, which may be secret. */
function versionsOf(
  config: ConfigClient,
  name: DocumentName,
  beforeVersion?: number,
): Promise<readonly ConfigDocument[]> {
  return config.history(name, { withoutValues: true, beforeVersion }).catch((error) => {
    if (reasonOf(error) !== 'CONFIG_NOT_FOUND') throw error;
    return [];
  });
}
