// `inxt network require-keys`: makes a private network of an earlier release as private as a new one.

import { requireKeys } from '../../../client/team/require-keys.ts'
import { askerFor } from '../../cost-confirmation.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'
import { type AdministrationOptions, administrator } from './administration.ts'

export async function networkRequireKeys(options: AdministrationOptions & { yes: boolean }): Promise<void> {
  const { request } = await administrator(options)
  const applied = await requireKeys({ ...request, ask: askerFor(options) })
  warnOfLateEdges(applied ?? {})
  const isChanged = applied !== undefined
  if (options.json) return printJson({ isChanged, unconfirmedEdges: applied?.unconfirmedEdges ?? [] })
  const outcome = isChanged ? 'requires keys now.' : 'requires keys already. Nothing was changed.'
  createTerminal().line(`\n  ${request.network.suffix} ${outcome}\n`)
}
