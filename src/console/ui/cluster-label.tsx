import { evacuations, useFreezes } from '../data/conditions.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { quoted } from '../text/words.js';
import { Icon } from './icon.js';

/** Names the cluster and its freezes and evacuations, so that nobody changes the wrong cluster or overlooks one. */
export function ClusterLabel({ freezeHref }: { freezeHref?: string }) {
  const { cluster } = useSession();
  const freezes = useFreezes();
  const [first, ...others] = freezes;
  const evacuated = useStore(evacuations);
  const Badge = freezeHref ? 'a' : 'span';
  return (
    <div class="cluster">
      <Icon name="q" />
      <span class="kind">Cluster </span>
      <b title={cluster}>{cluster}</b>
      {first && (
        <Badge
          class="badge info"
          href={freezeHref}
          title={freezes.map(({ namespace, reason }) => namespace + quoted(reason)).join('\n')}
        >
          <Icon name="freeze" />
          <span>{first.namespace}</span> {others.length > 0 && `+${others.length} `}frozen
        </Badge>
      )}
      {evacuated.length > 0 && (
        <Badge
          class="badge info"
          href={freezeHref && '/services'}
          title={evacuated.map(({ title }) => title).join('\n')}
        >
          <Icon name="swap" />
          evacuated
        </Badge>
      )}
    </div>
  );
}
