/** The instances of a service, fetched page by page: many do not fit into one message. */
import { QuorateError } from '../base/errors.js';
import { limits } from '../base/limits.js';
import type { ListInstancesResponse } from '../wire/proto/gen/quorate.js';
import { type Instance, instanceOf } from './instance.js';

export interface InstancePage {
  readonly instances: readonly Instance[];
  /** Undefined: there are no more. */
  readonly next: string | undefined;
  /** False: the member knows no pages, and these are all instances. */
  readonly paged: boolean;
}

/** What is asked for. */
export interface PageWish {
  readonly pageSize: number;
  readonly pageToken: string;
}

/** How often a list may begin anew because its revision was compacted meanwhile. */
const restarts = 3;

export function instancePageOf({ instances, nextPageToken, paged }: ListInstancesResponse): InstancePage {
  return { instances: instances.map(instanceOf), next: nextPageToken || undefined, paged };
}

/** All pages, of one revision. @param ask asks any member */
export async function allInstances(ask: (wish: PageWish) => Promise<InstancePage>): Promise<Instance[]> {
  for (let left = restarts; ; left--) {
    try {
      return await readPages(ask);
    } catch (error) {
      if (left === 0 || !(error instanceof QuorateError) || error.reason !== 'REVISION_COMPACTED') throw error;
    }
  }
}

async function readPages(ask: (wish: PageWish) => Promise<InstancePage>): Promise<Instance[]> {
  const all: Instance[] = [];
  for (let pageToken: string | undefined = ''; pageToken !== undefined; ) {
    const page: InstancePage = await ask({ pageSize: limits.pageItems, pageToken });
    // While a cluster is updated, the next page may be asked of a member that knows none.
    if (!page.paged) return [...page.instances];
    all.push(...page.instances);
    pageToken = page.next;
  }
  return all;
}
