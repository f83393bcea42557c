/** Fetches a service's instances in pages, because a large service does not fit into one message. */
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { ListInstancesResponse } from '../../wire/proto/gen/quorate.js';
import { type Instance, instanceOf } from './instance.js';

export interface InstancePage {
  readonly instances: readonly Instance[];
  /** The token for the next page, or undefined on the last page. */
  readonly next: string | undefined;
}

export interface PageRequest {
  readonly pageSize: number;
  readonly pageToken: string;
}

/** How often a listing may restart because its revision was compacted. */
const maxRestarts = 3;

export function instancePageOf({ instances, nextPageToken }: ListInstancesResponse): InstancePage {
  return { instances: instances.map(instanceOf), next: nextPageToken || undefined };
}

/**
 * Reads all pages as of one revision.
 * @param fetchPage Requests one page from any member.
 */
export async function allInstances(fetchPage: (request: PageRequest) => Promise<InstancePage>): Promise<Instance[]> {
  for (let left = maxRestarts; ; left--) {
    try {
      return await readPages(fetchPage);
    } catch (error) {
      if (left === 0 || !(error instanceof QuorateError) || error.reason !== 'REVISION_COMPACTED') throw error;
    }
  }
}

async function readPages(fetchPage: (request: PageRequest) => Promise<InstancePage>): Promise<Instance[]> {
  const all: Instance[] = [];
  for (let pageToken: string | undefined = ''; pageToken !== undefined; ) {
    const page: InstancePage = await fetchPage({ pageSize: limits.pageItems, pageToken });
    all.push(...page.instances);
    pageToken = page.next;
  }
  return all;
}
