// Asks a new server for the external account that its certificate authority requires (RFC 8555 §7.3.4).
//
// Invitations do not carry it: they are printed and used several times, and some authorities accept a key only once.

import { within } from '../../../base/concurrency/within.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { type Settings, settingDefinitions } from '../../../config/all-settings.ts'
import { usualAuthority } from '../../../config/certificate-settings.ts'
import { withSettings } from '../../../config/edit-settings.ts'
import { requiresExternalAccount } from '../../../edge/acme/acme-session.ts'
import { openAcmeTransport } from '../../../edge/acme/io/acme-http-client.ts'
import { readTrustFile } from '../../../services/certificates/io/certificate-files.ts'
import { promptSecret } from '../../passphrase-prompt.ts'
import { canAsk } from '../../standard-streams.ts'
import { createTerminal, printWarning } from '../../terminal.ts'
import type { DerivedSettings } from './derive-settings.ts'

const setting = 'certificates.externalAccount'
const option = `--set ${setting}=KEY_ID:HMAC_KEY`
const answerMs = 5000

/** `isAlone` means that the edge starts now, with no other to order for it. Fault config/invalid. */
export async function withExternalAccount(
  derived: DerivedSettings,
  { isAlone, mayAsk }: { readonly isAlone: boolean; readonly mayAsk: boolean },
): Promise<DerivedSettings> {
  const { settings } = derived
  if (settings[setting] !== '') return derived
  const authorities = settings['certificates.authority'].split(',')
  const demanding = await demandingAuthorities(authorities, settings)
  if (demanding.length === 0) return derived
  const what = `the certificate authority ${demanding.join(' and ')} requires an external account`
  const typed = mayAsk && canAsk() ? await askForAccount(what) : ''
  if (typed !== '') {
    const account = { [setting]: typed }
    return { ...derived, text: withSettings(derived.text, account), settings: { ...settings, ...account } }
  }
  if (isAlone && demanding.length === authorities.length)
    throw new Fault('config/invalid', what, {
      meaning: 'No host would get a certificate. Nothing was changed.',
      hint: `Get EAB credentials from the authority, and add ${option}.`,
    })
  printWarning(
    `${what}, and this server has none, so it cannot order certificates there. ` +
      `Get EAB credentials from the authority, and run \`sudo inxt edge join ${option}\``,
  )
  return derived
}

/** An authority that does not answer is left out. The edge reports that with its first order. */
async function demandingAuthorities(authorities: readonly string[], settings: Settings): Promise<string[]> {
  const asked = authorities.filter(url => url.startsWith('https:') && url !== usualAuthority)
  if (asked.length === 0) return []
  const trustFile = settings['certificates.trustFile']
  const trusted = trustFile === '' ? undefined : await readTrustFile(trustFile).catch(withoutFault)
  const transport = openAcmeTransport(trusted === undefined ? {} : { authorities: trusted })
  const ask = async (url: string): Promise<boolean> =>
    requiresExternalAccount(JSON.parse((await transport.request({ url, method: 'GET' })).body))
  const answers = await Promise.all(
    asked.map(url => {
      const answer = ask(url).catch(() => false)
      return within(realClock, answerMs, answer)
    }),
  )
  transport.close()
  return asked.filter((_, i) => answers[i])
}

/** Returns '' if the user has no account yet. */
async function askForAccount(what: string): Promise<string> {
  const { line } = createTerminal(process.stderr)
  line(`\n  Before it issues certificates, ${what} (EAB).\n`)
  for (;;) {
    const id = (await promptSecret('  Key ID, or Enter to skip: ')).trim()
    if (id === '') return ''
    const key = (await promptSecret('  HMAC key: ')).trim().replace(/=+$/, '')
    if (settingDefinitions[setting].pattern.test(`${id}:${key}`)) return `${id}:${key}`
    line('  The key ID must have no colon or space, and the HMAC key 16 to 200 characters in base64url.')
  }
}
