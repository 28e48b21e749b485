// Says what is wrong with the start page of a site that comes from an origin.

import { printableLines } from '../../base/text/printable-text.ts'
import { originHint, outcomeText, type PageAnswer, works } from '../smoke-test/request-page.ts'

/** Status 400 is how Django and others reject an unknown host. Other client errors are usual for an API or a log-in. */
export function startPageWarning(page: PageAnswer, host: string): string | undefined {
  const isRejected = page.status === 400
  if (works(page) && !isRejected) return undefined
  const hint = isRejected ? `If the origin has a list of allowed hosts, add ${host} to it.` : originHint(page)
  const about = page.about && `: ${page.about.replace(/\.$/, '')}`
  return printableLines(`The start page ${outcomeText(page)}${about}.${hint ? ` ${hint}` : ''}`)
}
