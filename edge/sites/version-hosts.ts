// The host names of kept versions and previews: `<prefix>--<site>.ipfs.<suffix>`.
//
// One wildcard certificate covers them all. The prefix is the end of a CID or the name of a branch. It never contains
// two hyphens in a row, while the name of a site may.

import { createHash } from 'node:crypto'

const separator = '--'
const labelLengthMax = 63
const idLength = 8

/** The token of a link to a preview has this name, in the query and as a cookie. */
export const linkParameter = 'inxt-preview'

/** `target` is a URL, a path with a query, or a query with its "?". */
export function withoutLinkToken(target: string): string {
  const at = target.indexOf('?')
  if (at < 0 || !target.includes(linkParameter, at)) return target
  const others = target
    .slice(at + 1)
    .split('&')
    .filter(pair => !pair.startsWith(`${linkParameter}=`))
  return target.slice(0, at) + (others.length > 0 ? `?${others.join('&')}` : '')
}

export const versionId = (root: string): string => root.slice(-idLength)

/** Returns undefined for a label without a prefix, such as a CID. */
export function splitVersionLabel(
  label: string,
): { readonly prefix: string; readonly site: string } | undefined {
  const at = label.indexOf(separator)
  if (at < 1 || label.includes('.')) return undefined
  return { prefix: label.slice(0, at), site: label.slice(at + separator.length) }
}

export function siteOfVersionHost(host: string, suffix: string): string | undefined {
  const end = `.ipfs.${suffix}`
  return host.endsWith(end) ? splitVersionLabel(host.slice(0, -end.length))?.site : undefined
}

/** Returns undefined if the name of the site leaves no room for a prefix. */
export function versionLabel(root: string, site: string): string | undefined {
  const label = versionId(root) + separator + site
  return label.length <= labelLengthMax ? label : undefined
}

/** A name that is too long, or has letters that a host name lacks, ends in a hash that keeps it apart from others. */
export function branchLabel(branch: string, site: string): string | undefined {
  const room = labelLengthMax - separator.length - site.length
  if (room < idLength) return undefined
  const plain = branch
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-|-$/g, '')
  // Browsers decode labels that begin with "xn--".
  if (plain !== '' && plain !== 'xn' && plain.length <= room && /^[ -~]+$/.test(branch))
    return plain + separator + site
  const mark = createHash('sha256').update(branch).digest('hex').slice(0, 6)
  const start = plain.slice(0, room - mark.length - 1).replace(/-$/, '')
  return (start === '' ? mark : `${start}-${mark}`) + separator + site
}
