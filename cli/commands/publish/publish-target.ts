// Applies the production branch of `inxt.json` to the options of `inxt publish`.

import { Fault } from '../../../base/fault.ts'
import { readCheckout } from '../../../client/project/git-checkout.ts'
import { chooseTarget } from '../../../client/project/production-branch.ts'
import { readProject, siteLabel } from '../../../client/project/read-project.ts'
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
  if (productionBranch === undefined) return options
  if (name !== undefined && (await siteLabel(typedName)) !== (await siteLabel(name))) return options
  const { isPreview, branch, note } = chooseTarget(
    productionBranch,
    await readCheckout('.', process.env),
    options,
  )
  if (note !== undefined) printWarning(note)
  // Everybody can read the name of a branch.
  const recordsBranch = branch !== undefined && !encrypt && !options.encrypt
  return { ...options, preview: isPreview, ...(recordsBranch && { branch }) }
}
