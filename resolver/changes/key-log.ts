// A team's API token is one TSIG key for all its domains. Its secret reaches the edges in a log of its own,
// which is stored and exchanged like that of a domain. The grant there has the certificate for each update.

import type { TsigKey } from '../transfer/tsig.ts'
import { parseName } from '../wire/name.ts'
import { keyAlgorithm } from './change-key.ts'

/** Returns the name of the log, and of the TSIG key. No top-level domain begins with an underscore. */
export const keyLogName = (account: string): string => `${account.slice(2)}._inxt`

/** Returns undefined for the log of a domain. */
export function accountOfKeyLog({ domain }: { readonly domain: string }): string | undefined {
  return /^[0-9a-f]{40}\._inxt$/.test(domain) ? `0x${domain.slice(0, 40)}` : undefined
}

export function tsigKeyOfAccount(account: string, secret: Uint8Array): TsigKey {
  return { name: parseName(keyLogName(account)), algorithm: parseName(keyAlgorithm), secret }
}
