import type { ServiceName } from '../../wire/http/services.js';
import { conditions } from '../data/conditions.js';
import { nameOf } from '../data/services.js';
import { useStore } from '../data/store.js';
import { sentence } from '../text/words.js';
import { Notice } from '../ui/notice.js';

/** Names a service's instances whose address is invalid. With `id`, it appears only if that instance is among them. */
export function AddressNotice({ service, id }: { service: ServiceName; id?: string }) {
  const found = useStore(conditions).data?.find(
    ({ kind, subject }) => kind === 'instance-address' && subject === nameOf(service),
  );
  if (!found || (id !== undefined && !found.affected?.includes(id))) return null;
  return <Notice tone="warn">{[found.message, found.remedy].map(sentence).join(' ')}</Notice>;
}
