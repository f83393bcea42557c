import { QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { withShare } from '../../base/registry/instance-checksum.js';
import { need } from '../../core/model/grant.js';
import { isUsable } from '../../core/model/instance.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { instanceKey, namespacePrefix, servicePrefix } from '../../core/model/registry-keys.js';
import { checkLimit, checkNamespace, checkServiceName } from '../../core/model/validate.js';
import { headerOf } from '../../server/call/header.js';
import { checkResponseSize } from '../../server/call/response-size.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { scan } from '../../server/paging/scan.js';
import { readInstance } from '../../server/registry/stored-instance.js';
import { InstanceStatus } from '../../wire/proto/gen/quorate/v1/InstanceStatus.js';
import {
  type ListInstancesRequest,
  ListInstancesResponse,
  type ListInstancesResponseIn,
  type ListServicesRequest,
  type ListServicesResponseIn,
} from '../../wire/proto/gen/quorate.js';
import { sectionSize } from '../../wire/proto/varint.js';
import { WireWriter } from '../../wire/proto/wire-writer.js';
import { encodingOf, selectableOf, shareOf } from './instance-cache.js';
import { pageToken, parsePageToken, readOfPage } from './page-token.js';
import { instanceFilter } from './selector.js';

/** The field number of ListInstancesResponse.instances. */
const instancesField = 2;

export function onListInstances(request: ListInstancesRequest, call: UnaryCall<ListInstancesResponseIn>): void {
  const { namespace, service, selector } = request;
  checkNamespace(namespace);
  checkServiceName(service);
  call.require(need.service('read', namespace, service));
  const filter = instanceFilter(selector);
  const pageSize = checkLimit(request.pageSize, 'page_size', Number.POSITIVE_INFINITY, limits.pageItems);
  const paged = request.pageSize > 0;
  if (!paged && request.pageToken !== '')
    throw new QuorateError('INVALID_FIELD', 'page_size is required when page_token is set', {
      field: 'page_size',
    });
  const list = `instances ${namespace}/${service} ${filter?.text ?? ''}`;
  const after =
    paged && request.pageToken !== '' ? parsePageToken(list, request.pageToken, '', 'service and selector') : undefined;
  const instances: Uint8Array[] = [];
  let checksum = 0;
  let storedBytes = 0;
  let encodedBytes = 0;
  let last: KeyVersion | undefined;
  let more = false;
  const visit = (version: KeyVersion): boolean => {
    if (!filter || filter.matches(selectableOf(version))) {
      storedBytes += version.key.length + version.value.length;
      more = paged && instances.length > 0 && (instances.length === pageSize || storedBytes > limits.pageBytes);
      if (more) return false;
      const instance = encodingOf(version);
      instances.push(instance);
      // Fail before the rest is read and encoded.
      encodedBytes += sectionSize(instance.length);
      checkResponseSize(encodedBytes, limits.clientMessageBytes, 'page_size');
      checksum = withShare(checksum, shareOf(version.key, version.modRevision));
    }
    last = version;
    return true;
  };
  const reply = (revision: Revision): void => {
    const nextPageToken = more && last ? pageToken(list, { revision, key: readInstance(last).id }) : '';
    const header = ListInstancesResponse.encode({ header: headerOf(call.replica, revision) });
    const trailer = ListInstancesResponse.encode({ checksum, nextPageToken, paged });
    const writer = new WireWriter(header.length + encodedBytes + trailer.length);
    writer.bytes(header);
    for (const instance of instances) writer.bytesField(instancesField, instance);
    writer.bytes(trailer);
    call.replyEncoded(writer.written);
  };
  call.read(readOfPage(after, request.read), () =>
    scan(
      call,
      servicePrefix(namespace, service),
      visit,
      reply,
      after && { revision: after.revision, after: instanceKey(namespace, service, after.key) },
    ),
  );
}

export function onListServices(request: ListServicesRequest, call: UnaryCall<ListServicesResponseIn>): void {
  const { namespace } = request;
  checkNamespace(namespace);
  call.require(need.some(need.services('read', namespace)));
  const isShown = ({ name }: { readonly name: string }): boolean =>
    call.permissions.allows(need.service('read', namespace, name));
  const services = new Map<string, { readonly name: string; instances: number; up: number; usable: number }>();
  call.read(request.read, () =>
    scan(
      call,
      namespacePrefix(namespace),
      (version) => {
        const instance = readInstance(version);
        const { service, status } = instance;
        const summary = services.get(service) ?? { name: service, instances: 0, up: 0, usable: 0 };
        summary.instances++;
        if (status === InstanceStatus.UP) summary.up++;
        if (isUsable(instance)) summary.usable++;
        services.set(service, summary);
      },
      (revision) =>
        call.reply({ header: headerOf(call.replica, revision), services: [...services.values()].filter(isShown) }),
    ),
  );
}
