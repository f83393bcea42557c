/** Watches of service instances. */

import { isDeepStrictEqual } from 'node:util';
import {
  type RegistryChanges,
  type RegistrySnapshot,
  registryService,
  type WatchRegistryRequestIn,
  type WatchRegistryResponse,
} from '../../wire/proto/gen/quorate.js';
import { flag, list } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import type { RegistryChangesEvent } from '../watch/events.js';
import { ResumableWatch, type WatchProtocol } from '../watch/resumable-watch.js';
import type { ViewModel } from '../watch/view.js';
import { Acknowledger } from './acknowledger.js';
import { type Instance, type InstanceSelector, instanceOf, selectorMessage } from './instance.js';
import { InstanceChecksum } from './instance-checksum.js';
import { parseServiceName } from './names.js';
import { type BalancingSettings, balancingSettingsOf, type ServiceInfo, selfPreservationOf } from './service.js';

/** Selects the instances to watch. */
export interface RegistrySelection {
  readonly namespace: string;
  /** Up to 128 services. By default, all services in the namespace are watched. */
  readonly services?: readonly string[] | undefined;
  /** Filters the instances. */
  readonly selector?: InstanceSelector | undefined;
  /**
   * Without a quorum, starts from one member's local state instead of waiting. Events then have `staleMs`. Default:
   * false.
   */
  readonly allowStale?: boolean | undefined;
}

/** Selects a service by its full name, or a namespace. */
export function selectionOfName(name: string): RegistrySelection {
  if (!name.includes('/')) return { namespace: name };
  const { namespace, service } = parseServiceName(name);
  return { namespace, services: [service] };
}

export type RegistryFollower = ResumableWatch<
  WatchRegistryRequestIn,
  WatchRegistryResponse,
  Instance,
  RegistryChangesEvent
>;

export interface FollowerOptions {
  /** Asks for the settings of the services, except for those in `skip`. */
  readonly settings?:
    | {
        readonly skip?: string[] | undefined;
        onSettings(settings: BalancingSettings, service: string): void;
        /** Called before `onSettings`. */
        onGuard?(guard: ServiceInfo['guard']): void;
      }
    | undefined;
  /** The checksum of the instances that the consumer already has. */
  readonly sum?: InstanceChecksum | undefined;
}

/** @param subscriber The name under which the watch acknowledges changes. If undefined, drains do not wait for it. */
export function registryFollower(
  connection: Connection,
  selection: RegistrySelection,
  subscriber: string | undefined,
  { settings, sum = new InstanceChecksum() }: FollowerOptions = {},
): RegistryFollower {
  const { namespace } = selection;
  const services = list(selection.services ?? [], 'services');
  const selector = selectorMessage(selection.selector);
  const allowsStale = flag(selection.allowStale ?? false, 'allowStale');
  const protocol: WatchProtocol<WatchRegistryRequestIn, WatchRegistryResponse, Instance, RegistryChangesEvent> = {
    method: registryService.watch,
    request: (afterRevision) => ({
      namespace,
      services,
      selector,
      afterRevision,
      subscriber,
      allowStale: allowsStale || undefined,
      withSettings: settings && true,
      skipSettings: settings?.skip,
    }),
    onResponse: (response) => {
      if (!response.settings) return;
      settings?.onGuard?.(selfPreservationOf(response.settings));
      settings?.onSettings(balancingSettingsOf(response.settings), response.settings.name);
    },
    items: (snapshot: RegistrySnapshot) => snapshot.instances.map(instanceOf),
    changes: (revision, changes: RegistryChanges) => ({
      kind: 'changes',
      revision,
      updated: changes.updated.map(instanceOf),
      removed: changes.removed.map(({ namespace, service, id }) => ({ namespace, service, id })),
      conflated: changes.conflated,
    }),
    sum,
    allowsStale,
    feedback: subscriber === undefined ? undefined : new Acknowledger(connection, subscriber, !!selection.selector),
    // Drains wait only for events that may take an instance out of service.
    isAwaited: (event) =>
      event.kind === 'snapshot'
        ? event.resync
        : event.removed.length > 0 || event.updated.some(({ status }) => status !== 'UP'),
  };
  return new ResumableWatch(connection, protocol);
}

/** Indexes a view of one service's instances by ID. */
export const registryViewModel: ViewModel<Instance, RegistryChangesEvent> = {
  keyOf: (instance) => instance.id,
  differ: (held, instance) => !isDeepStrictEqual(held, instance),
  updated: (changes) => changes.updated,
  removed: (changes) => changes.removed.map((ref) => ref.id),
};
