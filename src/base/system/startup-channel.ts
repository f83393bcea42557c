/** The diagnostics channel on which a member announces that it has loaded its code, and is about to open its ports. */
export const memberLoadedChannel = 'quorate.member.loaded';
