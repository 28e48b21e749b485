// `inxt network replace-keys`.

import { counted } from '../../../base/text/counted.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { replaceKeys } from '../../../client/theft/replace-keys.ts'
import { askerFor } from '../../cost-confirmation.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { keyPassphrase } from '../domains/sign.ts'
import { type AdministrationOptions, administrator } from './administration.ts'

const titles = { invitation: 'invitation', tls: 'TLS key of', zone: 'zone-signing key of' }
const styles = { done: 'green', waiting: 'yellow', blocked: 'red' } as const

export async function networkReplaceKeys(
  server: string | undefined,
  options: AdministrationOptions & { yes: boolean },
): Promise<void> {
  const { request } = await administrator(options)
  const result = await replaceKeys({ ...request, ask: askerFor(options), server, keyPassphrase })
  const open = result.outcomes.filter(({ state }) => state !== 'done')
  if (open.some(({ state }) => state === 'blocked')) process.exitCode = 1
  if (options.json) return printJson(result)
  const { line, paint } = createTerminal()
  line()
  for (const { kind, subject, state, text } of result.outcomes)
    line(
      `  ${paint(styles[state], state.padEnd(7))}  ${printableText(`${titles[kind]} ${subject}: ${text}`)}`,
    )
  if (result.outcomes.length === 0) line('  The network has no keys that it can replace by itself.')
  if (open.length > 0)
    line(`\n  Not finished: ${counted(open.length, 'replacement')}. Run the command again to continue.`)
  line('\n  These steps are left to you, unless you have taken them already:\n')
  for (const [i, task] of result.tasks.entries()) line(`  ${`${i + 1}`.padStart(2)}. ${printableText(task)}`)
  line()
}
