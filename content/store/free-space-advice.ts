// How publishers can free space in a full block store.

/** The delay is named because dropping a version that was just uploaded seems to have no effect. */
export const freeSpaceAdvice =
  'Earlier versions take space too: `inxt history` lists them, and `inxt publish --drop-earlier` drops them. ' +
  'A dropped or refused version can keep its space for content.uploadTtlMs, by default ten minutes.'
