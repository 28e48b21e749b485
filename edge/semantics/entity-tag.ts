// Entity tags (RFC 9110 §8.8.3, §13.1).
//
// The tag of a file is its CID: equal tags mean equal bytes on every edge and after every restart.
// sites/compressed-variants.ts defines the tags of compressed variants. There is no Last-Modified, because dates are
// weaker and would differ between edges.

export interface EntityTag {
  readonly weak: boolean
  /** The text includes its quotes. */
  readonly tag: string
}

export function tagOf(cid: string): string {
  return `"${cid}"`
}

/** '*', a list, or undefined for an invalid value, which is ignored. Never throws. */
export function parseTags(value: string): '*' | readonly EntityTag[] | undefined {
  const text = value.trim()
  if (text === '*') return '*'
  const one = /[ \t]*(W\/)?("[\x21\x23-\x7e\x80-\xff]*")[ \t]*(,|$)/y
  const tags: EntityTag[] = []
  while (one.lastIndex < text.length) {
    const match = one.exec(text)
    if (!match) return undefined
    tags.push({ weak: match[1] !== undefined, tag: match[2]! })
    if (one.lastIndex === text.length && match[3] === ',') return undefined
  }
  return tags.length === 0 ? undefined : tags
}

export function formatTags(tags: readonly EntityTag[]): string {
  return tags.map(({ weak, tag }) => `${weak ? 'W/' : ''}${tag}`).join(', ')
}

/** If-None-Match lets weak tags match too (§13.1.2). */
export function matchesWeakly(value: string, tag: string): boolean {
  const tags = parseTags(value)
  return tags === '*' || tags?.some(one => one.tag === tag) === true
}

/**
 * For If-None-Match when several tags stand for the same content: the matching tag in the list; '*' matches
 * `present`. Undefined if none matches.
 */
export function matchingTag(
  value: string,
  present: string,
  isSame: (tag: string) => boolean,
): string | undefined {
  const tags = parseTags(value)
  if (tags === undefined) return undefined
  if (tags === '*' || tags.some(({ tag }) => tag === present)) return present
  return tags.find(({ tag }) => isSame(tag))?.tag
}

/** If-Match lets only strong tags match (§13.1.1). */
export function matchesStrongly(value: string, tag: string): boolean {
  const tags = parseTags(value)
  return tags === '*' || tags?.some(one => !one.weak && one.tag === tag) === true
}

/** For If-Range: one strong tag. Dates never match, because files have none (§13.1.5). */
export function allowsRange(value: string, tag: string): boolean {
  return value.trim() === tag
}
