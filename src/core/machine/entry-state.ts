/**
 * The state that exists only while a log entry is applied. It is not stored, so a member that restarts loses it. The
 * state machine therefore replaces all of it after each entry, and no later entry can depend on it.
 */

import { ANONYMOUS, type MemberId, type Principal } from '../../base/ids.js';
import type { WithContext } from '../model/change-context.js';
import type { ConfigChange } from '../model/publication.js';
import type { ReplacedVersions } from './config/document-versions.js';
import type { TouchedServices } from './registry/services.js';

/** The request being applied. Background work, such as lease expiry, has none. */
interface RequestContext {
  principal: Principal;
  command: StatedCommand | undefined;
  /** The member that sent the request. Undefined at feature levels that do not record it. */
  via: MemberId | undefined;
  /** See StateMachineOptions.maxResultBytes. It differs between members, so it must never affect the state. */
  maxResultBytes: number;
}

export interface EntryState extends RequestContext, TouchedServices, ReplacedVersions {
  /** The numbers of lease IDs generated, and of request results and bulk packets stored. */
  chosenIds: number;
  storedRequests: number;
  storedPackets: number;
}

/** The fields in which commands state who sent them, why, and for what. */
interface StatedCommand extends WithContext {
  readonly kind: string;
  readonly author?: string | undefined;
  readonly operatorName?: string | undefined;
  readonly comment?: string | undefined;
  readonly reason?: string | undefined;
  readonly lease?: string | undefined;
  readonly override?: string | undefined;
  readonly id?: number | string;
  readonly changes?: readonly ConfigChange[];
}

export const noRequest: Readonly<RequestContext> = {
  principal: ANONYMOUS,
  command: undefined,
  via: undefined,
  maxResultBytes: Number.POSITIVE_INFINITY,
};

export function newEntryState(): EntryState {
  return {
    principal: ANONYMOUS,
    command: undefined,
    via: undefined,
    maxResultBytes: Number.POSITIVE_INFINITY,
    chosenIds: 0,
    storedRequests: 0,
    storedPackets: 0,
    touchedWithSuspects: new Set(),
    touchedWithCopies: new Set(),
    replacedVersions: undefined,
  };
}
