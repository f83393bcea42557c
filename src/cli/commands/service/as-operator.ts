import { QuorateError } from '../../../base/errors.js';
import type { Terminal } from '../../terminal.js';

/** Sets a status as an operator; who may only register the service sets it as its owner would. */
export async function asOperator<T>(
  operator: string,
  terminal: Terminal,
  set: (as: { operator?: string }) => Promise<T>,
): Promise<T> {
  try {
    return await set({ operator });
  } catch (error) {
    const need = error instanceof QuorateError && !error.metadata.denial ? error.metadata.need : undefined;
    if (!need?.startsWith('service manage ')) throw error;
    const result = await set({});
    terminal.complain(
      `without the grant "${need}" the status lasts only until the instance registers anew or sets another`,
    );
    return result;
  }
}
