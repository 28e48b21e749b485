// `inxt secret`: values for the functions of a site that only the edges of the site can read.

import { Fault } from '../../../base/fault.ts'
import { readTextFile } from '../../../base/io/file.ts'
import type { NewSite } from '../../../client/names/site-for-secrets.ts'
import { dataLabel, readProject } from '../../../client/project/read-project.ts'
import {
  deleteSecret,
  listSecrets,
  type SetSecretsRequest,
  setSecrets,
} from '../../../client/secrets/site-secrets.ts'
import { previewMark } from '../../../registry-contract/signed/site-secret.ts'
import { parseSecretFile } from '../../../services/secrets/api/secret-file.ts'
import { askYesOrNo } from '../../cost-confirmation.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { promptSecret } from '../../passphrase-prompt.ts'
import { requestFor } from '../../request-for.ts'
import { isAttended, readInput } from '../../standard-streams.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'

type SecretOptions = AccountOptions & {
  json: boolean
  yes?: boolean
  preview?: boolean
  copies?: number
  create?: boolean
  edges?: string
}

const readersOf = (name: string, { preview }: SecretOptions): string =>
  `the ${preview ? 'previews' : 'functions'} of ${name}`

async function secretRequest(
  site: string,
  options: SecretOptions,
): Promise<Omit<SetSecretsRequest, 'values'>> {
  return {
    ...(await requestFor(options)),
    edges: options.edges,
    site,
    isPreview: options.preview,
    copies: options.copies,
    create: options.create || (newSite => approveSite(newSite, options)),
  }
}

/** Confirms a new site, because a mistyped name would cost money and leave the intended site without its secret. */
async function approveSite({ name, similar, hasRent }: NewSite, { yes }: SecretOptions): Promise<boolean> {
  if ((await readProject()).name === name) return true
  if (isAttended() && !yes)
    return askYesOrNo(
      `The site ${name} does not exist${similar ? `, but ${similar} does` : ''}. Create ${name}?`,
    )
  if (hasRent || similar !== undefined) return false
  printWarning(`The site ${name} does not exist yet, and will be created.`)
  return true
}

/** The value comes from standard input, or from a prompt on a terminal: as an argument, other users could see it. */
export async function secretSet(
  key: string,
  typed: string | undefined,
  options: SecretOptions,
): Promise<void> {
  const name = await dataLabel(typed, options)
  const read = async (): Promise<string> =>
    process.stdin.isTTY ? promptSecret(`Value of ${key}: `) : (await readInput()).replace(/\r?\n$/, '')
  await setSecrets({ ...(await secretRequest(name, options)), values: { [key]: read } })
  if (options.json) return printJson({ name, key })
  createTerminal().line(`Within ten seconds, ${readersOf(name, options)} read it as env.${key}.`)
}

/** Sets all values of a file such as `.dev.vars` or `.env`. */
export async function secretImport(
  file: string,
  typed: string | undefined,
  options: SecretOptions,
): Promise<void> {
  const { values: read, errors, warnings } = parseSecretFile(await readTextFile(file), file)
  if (errors.length > 0)
    throw new Fault('config/invalid', errors.join('\n'), {
      meaning: 'No secret was set.',
      hint: 'Correct the file. `inxt secret set` takes any value as it is.',
    })
  for (const warning of warnings) printWarning(warning)
  const all = Object.entries(read)
  for (const [key] of all.filter(([, value]) => value === '')) printWarning(`${key} is empty, and is not set`)
  const values = Object.fromEntries(all.filter(([, value]) => value !== ''))
  const keys = Object.keys(values)
  if (keys.length === 0) throw new Fault('input/invalid', `${file} has no line such as API_KEY=value`)
  const name = await dataLabel(typed, options)
  await setSecrets({ ...(await secretRequest(name, options)), values })
  if (options.json) return printJson({ name, keys })
  createTerminal().line(`Within ten seconds, ${readersOf(name, options)} read ${keys.join(', ')} in env.`)
}

export async function secretRemove(
  key: string,
  typed: string | undefined,
  options: SecretOptions,
): Promise<void> {
  const name = await dataLabel(typed, options)
  await deleteSecret({ ...(await secretRequest(name, options)), key })
  if (options.json) printJson({ name, key })
  else createTerminal().line(`Within ten seconds, ${readersOf(name, options)} no longer have ${key}.`)
}

export async function secretList(typed: string | undefined, options: SecretOptions): Promise<void> {
  const name = await dataLabel(typed, options)
  const secrets = (await listSecrets(await secretRequest(name, options))).map(({ isPreview, ...secret }) => ({
    ...secret,
    key: isPreview ? previewMark + secret.key : secret.key,
  }))
  if (options.json) return printJson({ name, secrets })
  const terminal = createTerminal()
  if (secrets.length === 0) terminal.line(`${name} has no secrets.`)
  else
    terminal.table(
      ['secret', 'set at'],
      secrets.map(({ key, at }) => [key, new Date(at).toISOString()]),
    )
}
