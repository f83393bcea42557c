import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { isSame } from '../documents/content.js';
import { type Draft, keepDraft, useDrafts } from '../documents/drafts.js';
import { documentHref, fullName } from '../documents/names.js';
import { proposed } from '../documents/proposed-drafts.js';
import { navigate } from '../frame/router.js';
import { Button } from '../ui/button.js';
import { Notice } from '../ui/notice.js';

/** Leads the author of a rejected proposal back to their text, if this tab has it. */
export function ReturnedDrafts({ id }: { id: number }) {
  const { user } = useSession();
  const current = useDrafts();
  const entry = useStore(proposed).find((each) => each.id === id && each.isRejected);
  const own = entry?.drafts.filter((draft) => draft.user === user) ?? [];
  if (own.length === 0) return null;
  const buttonFor = (draft: Draft) => {
    const { name, content } = draft;
    const replaces = current.some((each) => fullName(each.name) === fullName(name) && !isSame(each.content, content));
    const edit = () => {
      keepDraft(draft);
      navigate(documentHref(name));
    };
    return (
      <Button key={name.key} kind={replaces ? 'harm' : undefined} onClick={edit}>
        {replaces ? `Replace my newer draft of ${name.key}` : `Edit ${name.key}`}
      </Button>
    );
  };
  return (
    <Notice title="Your text is kept in this tab" actions={own.map(buttonFor)}>
      The cluster has discarded the proposed content. You can edit it and propose it again, until you close or reload
      this tab.
    </Notice>
  );
}
