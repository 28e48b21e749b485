// Applies the production branch of `inxt.json`, and the rule for pull requests, to the options of `inxt publish`.

import { Fault } from '../../../base/fault.ts'
import { checkoutOfJob, readCheckout } from '../../../client/project/git-checkout.ts'
import { chooseTarget } from '../../../client/project/production-branch.ts'
import { mainLabel, readProject } from '../../../client/project/read-project.ts'
import { printWarning } from '../../terminal.ts'
import type { PublishOptions } from './site-to-publish.ts'

/** The production branch applies only to the project's site, whichever folder is published. Fault input/invalid. */
export async function withTarget(
  typedName: string | undefined,
  options: PublishOptions,
): Promise<PublishOptions> {
  if (options.preview && options.production)
    throw new Fault('input/invalid', '--production conflicts with --preview')
  const { productionBranch, name, encrypt } = await readProject()
  const hasBranch =
    productionBranch !== undefined &&
    (name === undefined || (await mainLabel(typedName)) === (await mainLabel(name)))
  const isPullRequest = checkoutOfJob(process.env)?.kind === 'pull request'
  if (!hasBranch && (!isPullRequest || options.preview || options.production)) return options
  const { isPreview, branch, note } = chooseTarget(
    hasBranch ? productionBranch : undefined,
    await readCheckout('.', process.env),
    options,
  )
  if (note !== undefined) printWarning(note)
  // Everybody can read the name of a branch.
  const recordsBranch = branch !== undefined && !encrypt && !options.encrypt
  return { ...options, preview: isPreview, ...(recordsBranch && { branch }) }
}
