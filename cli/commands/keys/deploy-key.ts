// `inxt key deploy`: keys with which build servers publish one site.

import { Fault } from '../../../base/fault.ts'
import { amountText, parseAmount } from '../../../base/text/token-amount.ts'
import { createDeployKey, listDeployKeys, revokeDeployKey } from '../../../client/keys/deploy-keys.ts'
import { addressesOf } from '../../../client/network/network-profile.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { isPrivateNetwork } from '../../../registry-contract/deployment/known-chains.ts'
import { type Scope, scopeTexts } from '../../../registry-contract/signed/access-rules.ts'
import type { SendingOptions } from '../../cost-confirmation.ts'
import { choosePassphrase } from '../../passphrase-prompt.ts'
import { chainRequestFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'

interface NewOptions extends SendingOptions {
  out?: string
  scope?: string[]
  eth: string
  keyPassphraseFile?: string
}

export async function deployKeyNew(typed: string, options: NewOptions): Promise<void> {
  const gasWei = options.eth === '0' ? 0n : parseAmount(options.eth)
  if (gasWei === undefined)
    throw new Fault('input/invalid', `--eth: ${JSON.stringify(options.eth)} is not an amount`)
  const name = await siteLabel(typed)
  const file = options.out ?? `${name}.deploy-key.json`
  const request = await chainRequestFor(options)
  const made = await createDeployKey({
    ...request,
    site: name,
    file,
    scopes: options.scope,
    gasWei,
    keyPassphrase: () => choosePassphrase({ file: options.keyPassphraseFile ?? options.passphraseFile }),
  })
  warnOfLateEdges(made)
  const { address, scopes, unconfirmedEdges } = made
  if (options.json) return printJson({ name, address, file, scopes, unconfirmedEdges })
  const terminal = createTerminal()
  terminal.line(`\n  ${address} can publish ${name}.`)
  for (const line of rightsLines(scopes)) terminal.line(`  ${line}`)
  if (isPrivateNetwork(await addressesOf(request.network))) {
    terminal.line(`  Its key is in ${file}. Keep the file secret, and give it to a build server:`)
    const { suffix } = request.network
    return terminal.line(
      `  inxt network add ${suffix} && inxt publish FOLDER ${name} --network ${suffix} --wallet ${file}\n`,
    )
  }
  terminal.line(`  Its key is in ${file}, encrypted. Give a build server the file and its passphrase:`)
  terminal.line(`  INXT_PASSPHRASE=… inxt publish FOLDER ${name} --wallet ${file} --yes\n`)
}

export async function deployKeyList(typed: string, options: SendingOptions): Promise<void> {
  const name = await siteLabel(typed)
  const request = await chainRequestFor(options)
  const keys = await listDeployKeys({ ...request, site: name })
  if (options.json) return printJson(keys)
  const [key] = keys
  const terminal = createTerminal()
  if (key === undefined)
    return terminal.line(`\n  ${name} has no deploy key. Create one: inxt key deploy new ${name}\n`)
  const isPrivate = isPrivateNetwork(await addressesOf(request.network))
  const funds = isPrivate ? '' : `, and has ${amountText(BigInt(key.ethWei), 'down')} ETH for gas`
  terminal.line(`\n  ${key.address} can publish ${name}${funds}`)
  for (const line of rightsLines(key.scopes)) terminal.line(`  ${line}`)
  terminal.line()
}

export async function deployKeyRevoke(typed: string, options: SendingOptions): Promise<void> {
  const name = await siteLabel(typed)
  const outcome = await revokeDeployKey({ ...(await chainRequestFor(options)), site: name })
  const { revoked, unconfirmedEdges, liveVersion } = outcome
  warnOfLateEdges(outcome)
  if (liveVersion !== undefined)
    printWarning(
      `This key published the live version, ${liveVersion}, which can still read the secrets. If you ` +
        'distrust the key, publish a version that you trust before you replace them.',
    )
  if (options.json) return printJson({ name, revoked, unconfirmedEdges, liveVersion })
  const text = revoked === null ? `${name} has no deploy key` : `${revoked} can no longer publish ${name}`
  createTerminal().line(`\n  ${text}.\n`)
}

function rightsLines(scopes: readonly Scope[]): string[] {
  const rights = ['register its services', ...scopes.map(scope => scopeTexts[scope])]
  return [
    `It can also ${new Intl.ListFormat('en-GB').format(rights)}.`,
    "Code that it publishes can read the site's secrets, stored values and volumes.",
  ]
}
