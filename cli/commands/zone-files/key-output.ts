// Shared by the `inxt domain zone` commands: asks for the passphrases of keys, and prints the keys.

import { type KeyPassphrases, timeText } from '../../../client/domains/zone-keys.ts'
import type { ParentRecords } from '../../../client/zone-files/key-folder.ts'
import type { Keyring } from '../../../resolver/dnssec/keyring.ts'
import { nextStateAtS, waitReason } from '../../../resolver/dnssec/rollover.ts'
import { choosePassphrase, readPassphrase } from '../../passphrase-prompt.ts'
import type { Terminal } from '../../terminal.ts'

export interface KeyOptions {
  readonly passphraseFile?: string
  readonly seal?: boolean
  readonly json: boolean
}

/** Asks for each passphrase only once. */
export function keyPassphrasesOf({ passphraseFile, seal }: KeyOptions): KeyPassphrases {
  const source = { file: passphraseFile }
  let known: Promise<string> | undefined
  return {
    forOpening: file => (known ??= readPassphrase(source, file)),
    forSealing: async () => (seal ? (known ??= choosePassphrase(source)) : undefined),
  }
}

export function printParentRecords(terminal: Terminal, { ds, parentDnskey }: ParentRecords): void {
  for (const line of ds) terminal.line(`  ${line}`)
  terminal.line('\n  Some registrars take the key instead:\n')
  for (const line of parentDnskey) terminal.line(`  ${line}`)
}

/** Table rows for the keys: tag, role, state, since, next step. */
export function keyRows({ keys, timing }: Keyring): string[][] {
  return keys.map(key => {
    const dueAtS = nextStateAtS(key, timing)
    const due = dueAtS === undefined || key.state === 'generated' ? '' : `, from ${timeText(dueAtS)}`
    const waits = waitReason(key)
    return [
      `${key.tag}`,
      key.role,
      key.state,
      timeText(key.sinceS),
      waits === '' ? '' : `waits for ${waits}${due}`,
    ]
  })
}

export const keyHead = ['key', 'role', 'state', 'since', ''] as const
