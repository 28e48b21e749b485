// Asks before files replace a site that forwards its requests to an origin or an application.

import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import {
  applicationIn,
  firstOutcome,
  parseRedirects,
  redirectsBytesMax,
  tunnelIn,
} from '../../edge/sites/redirects.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { AsksFirst } from '../operations/question.ts'

interface Version {
  readonly root: CID
  readonly get: GetBlock
}

/** Returns the warning to give when `next` is live, if it disconnects the origin. Fault input/declined. */
export async function keepOrigin(
  { askFirst }: AsksFirst,
  name: string,
  live: Version,
  next: Version,
): Promise<string | undefined> {
  const origin = await mainOrigin(live).catch(withoutFault)
  if (origin === undefined || (await mainOrigin(next).catch(withoutFault)) !== undefined) return undefined
  const details = [
    `${name} forwards its requests to ${originText(origin)}. Visitors would get these files instead.`,
  ]
  if (askFirst && !(await askFirst({ kind: 'consent', details, text: 'Replace the proxied site?' })))
    throw new Fault('input/declined', 'Nothing was changed.')
  return `${name} no longer forwards its requests to ${originText(origin)}.`
}

/** Returns the origin of the rule that covers the start page. */
async function mainOrigin({ get, root }: Version): Promise<string | undefined> {
  const bytes = await readSiteFile(get, root, '_redirects', redirectsBytesMax)
  if (bytes === undefined) return undefined
  const { redirects } = parseRedirects(fileText(bytes))
  const outcome = firstOutcome(redirects, { segments: [], directory: true, query: '' })
  return outcome?.kind === 'origin' ? outcome.origin : undefined
}

function originText(origin: string): string {
  const application = applicationIn(origin)
  const tunnel = tunnelIn(origin)
  if (application !== undefined) return `the application ${application}`
  return tunnel === undefined ? `the origin ${origin}` : `the tunnel ${tunnel}`
}
