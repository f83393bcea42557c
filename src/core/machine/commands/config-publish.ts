import { type Label, needsOf, type Publication } from '../../model/publication.js';
import { withCurrentTypes } from '../config/kept-types.js';
import { checkPublication, growthOfPublication, writePublication } from '../config/publication.js';
import { publicationFromMessage, publicationToMessage } from '../config/publication-message.js';
import type { CommandType } from './command-type.js';

export interface ConfigPublishCommand extends Publication, Label {
  readonly kind: 'configPublish';
}

export const configPublish: CommandType<'configPublish', ConfigPublishCommand> = {
  toMessage: publicationToMessage,
  fromMessage: (message) => ({ kind: 'configPublish', ...publicationFromMessage(message) }),
  /** Applies all changes atomically. */
  apply(parts, given) {
    const command = withCurrentTypes(parts, given);
    const refused = checkPublication(parts, command);
    if (refused !== undefined) return refused;
    const versions = writePublication(parts, command, command);
    parts.keys.commit();
    return { kind: 'configPublish', versions };
  },
  lacks: (rights, command) => needsOf(command).find((each) => !rights.allows(each)),
  growth: growthOfPublication,
};
