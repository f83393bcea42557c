import type { ComponentChildren } from 'preact';
import type { Hit } from '../../wire/http/overview.js';
import { nameOf, services } from '../data/services.js';
import { useStore } from '../data/store.js';
import { documentHref } from '../documents/names.js';
import { href } from '../frame/router.js';
import { keyQuery } from '../keys/key-query.js';
import { incidentOf } from '../services/incident.js';
import { addressOf, usableCount } from '../services/states.js';
import { readable } from '../text/bytes.js';
import { count, number } from '../text/words.js';
import type { IconName } from '../ui/icon.js';
import { Name } from '../ui/name.js';
import { State } from '../ui/state.js';

/** A result of the search, which is a link or an action. */
export interface Found {
  readonly icon: IconName;
  readonly name: ComponentChildren;
  readonly what: ComponentChildren;
  readonly to?: string;
  readonly run?: () => void;
}

export function foundOf(hit: Hit): Found {
  switch (hit.kind) {
    case 'service': {
      const name = <Name namespace={hit.namespace} name={hit.service} />;
      return {
        icon: 'services',
        name,
        what: <ServiceState name={nameOf(hit)} />,
        to: href(['services', hit.namespace, hit.service]),
      };
    }
    case 'instance': {
      const name = <Name namespace={hit.namespace} name={`${hit.service}/${hit.id}`} />;
      const to = href(['services', hit.namespace, hit.service, hit.id]);
      return { icon: 'services', name, what: `instance at ${addressOf(hit)}`, to };
    }
    case 'document': {
      const name = <Name namespace={hit.namespace} name={hit.key} />;
      return { icon: 'config', name, what: 'document', to: documentHref(hit) };
    }
    case 'member':
      return { icon: 'members', name: hit.name, what: 'member', to: href(['members', hit.name]) };
    case 'key': {
      const prefix = 'text' in hit.key ? hit.key.text.slice(0, hit.key.text.lastIndexOf('/') + 1) : undefined;
      return {
        icon: 'keys',
        name: readable(hit.key),
        what: 'key',
        to: href(['keys'], { prefix, ...keyQuery(hit.key) }),
      };
    }
  }
}

/** The last option, which leads from the search in names to the search in contents. */
export function contentSearch(text: string): Found {
  return {
    icon: 'search',
    name: `“${text}”`,
    what: 'search in contents',
    to: href(['config'], { view: 'search', text }),
  };
}

function ServiceState({ name }: { name: string }) {
  const service = useStore(services).data?.find((each) => nameOf(each) === name);
  if (!service) return <>service</>;
  const tone = incidentOf(service)?.tone;
  if (!tone) return <>{count(service.instances, 'instance')}</>;
  return <State tone={tone}>{`${number(usableCount(service))} of ${number(service.instances)} usable`}</State>;
}
