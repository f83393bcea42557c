import type { QuorateError } from '../../base/errors.js';
import { type Command, levelOfCommand } from '../../core/machine/commands/all.js';
import { featureLevelError } from '../../core/model/level-error.js';

/**
 * Returns LEVEL_NOT_KNOWN for a command above the applied feature level. An older member would skip such a command, or
 * ignore some of its fields, and so diverge from the others.
 */
export function levelRejection(command: Command, appliedLevel: number): QuorateError | undefined {
  return levelOfCommand(command) > appliedLevel ? featureLevelError() : undefined;
}
