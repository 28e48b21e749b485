// Reads `inxt.json` in the working folder.

import { Fault } from '../../base/fault.ts'
import { readOptionalText } from '../../base/io/file.ts'
import { isProduction } from '../../edge/sites/environment-file.ts'
import { normalizeLabel } from '../../registry-contract/names/normalize-label.ts'
import { requireNotReserved } from '../publish/reserved-labels.ts'
import { labelFor } from './guess-name.ts'
import { type ProjectFile, parseProject, projectFileName } from './project-file.ts'

/** Returns an empty project if there is no file. Faults: config/invalid, config/unreadable. */
export async function readProject(): Promise<ProjectFile> {
  const text = await readOptionalText(projectFileName)
  return text === undefined ? {} : parseProject(text, projectFileName)
}

/** The label of a site that was typed, or that of the project. Faults: name/*, input/invalid. */
export async function siteLabel(typed: string | undefined): Promise<string> {
  const name = typed ?? (await readProject()).name
  if (name === undefined) {
    throw new Fault('input/invalid', 'the name of the site is missing', {
      hint: `Specify it, or write it into ${projectFileName} with \`inxt init\`.`,
    })
  }
  const { label } = await normalizeLabel(name)
  requireNotReserved(label)
  return label
}

const isSiteOf = (env: string, label: string, own: string | undefined): boolean =>
  own === undefined ? isProduction(env) || label.endsWith(`-${labelFor(env)}`) : env === own

/**
 * Like `siteLabel`, but an environment other than that of the project's site has a site of its own, as at Cloudflare:
 * `shop-staging`. Faults as `siteLabel`.
 */
export async function environmentLabel(typed: string | undefined, env: string | undefined): Promise<string> {
  const label = await siteLabel(typed)
  if (env === undefined) return label
  const { name, env: own } = await readProject()
  if (isSiteOf(env, label, own) || name === undefined || label !== (await siteLabel(name))) return label
  const base = own !== undefined && label.endsWith(`-${own}`) ? label.slice(0, -own.length - 1) : label
  return siteLabel(`${base}-${labelFor(env)}`)
}

/** Wrangler takes its environment from CLOUDFLARE_ENV too. */
export const chosenEnvironment = (env?: string): string | undefined =>
  (env ?? process.env['CLOUDFLARE_ENV']) || undefined

/** The site whose data a command means. Previews belong to the project's own site. Faults as `siteLabel`. */
export async function dataLabel(typed: string | undefined, options: { env?: string; preview?: boolean }) {
  if (options.env === '') throw new Fault('input/invalid', '--env is empty', { hint: 'Name an environment.' })
  const env = options.preview ? undefined : chosenEnvironment(options.env)
  const label = await environmentLabel(typed, env)
  const { name, env: own } = await readProject()
  if (env === undefined || name !== undefined || isSiteOf(env, label, own)) return label
  throw new Fault('input/invalid', `${label} may not be the site of the environment ${env}`, {
    hint: `Name ${label}-${labelFor(env)}, or run the command beside an ${projectFileName} that names the site.`,
  })
}
