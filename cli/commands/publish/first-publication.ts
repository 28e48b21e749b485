// `inxt publish` in a project without `inxt.json`: guesses a name, and writes the file once the site is registered.

import { realpathSync } from 'node:fs'
import { Fault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { findNetwork } from '../../../client/io/find-network.ts'
import { openToRead } from '../../../client/network/open-to-read.ts'
import { findDescription } from '../../../client/project/find-project.ts'
import { defaultBranch } from '../../../client/project/git-checkout.ts'
import { guessName } from '../../../client/project/guess-name.ts'
import type { Project } from '../../../client/project/project.ts'
import { type ProjectFile, projectFileName } from '../../../client/project/project-file.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { zeroAddress } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { printBuildNote } from '../../build-note.ts'
import { askYesOrNo } from '../../cost-confirmation.ts'
import { fromHere, placeOf } from '../../project.ts'
import { isAttended } from '../../standard-streams.ts'
import type { PublishingOptions } from './publication-options.ts'

interface PublishOptions extends PublishingOptions {
  readonly dryRun: boolean
  readonly preview: boolean
  readonly encrypt: boolean
  readonly env?: string
}

async function requireNewSite(project: Project): Promise<void> {
  if (!project.hasSite)
    throw new Fault('input/invalid', 'no start page was found, so this project may not be a site', {
      hint: 'If it is one, describe it once: inxt init NAME',
    })
  // That file may choose another name, or encrypt the site.
  const described = await findDescription(project)
  if (described !== undefined)
    throw new Fault(
      'input/invalid',
      `${fromHere(described)}/${projectFileName} already describes this project`,
      {
        hint: 'Run the command in the folder of that file.',
      },
    )
}

export class FirstPublication {
  readonly name: string
  readonly #project: Project
  readonly #options: PublishOptions
  #mayReplace = false

  private constructor(name: string, project: Project, options: PublishOptions) {
    this.name = name
    this.#project = project
    this.#options = options
  }

  /** Faults: name/*, and those of `requireUnused`. */
  static async begin(project: Project, options: PublishOptions): Promise<FirstPublication> {
    await requireNewSite(project)
    const name = guessName(project, realpathSync('.'))
    printBuildNote(
      `the site is named ${name}, after the project, and gets an ${projectFileName}. For another name: inxt init NAME`,
    )
    const first = new FirstPublication(await siteLabel(name), project, options)
    await first.requireUnused()
    return first
  }

  /** Guards an existing site, even with `--yes`, which build servers always pass. Faults: input/invalid, chain/*. */
  async requireUnused(): Promise<void> {
    if (this.#mayReplace) return
    const { name } = this
    await using chain = await openToRead(await findNetwork(this.#options))
    if ((await readName(chain.reader, chain.addresses, name)).owner === zeroAddress) return
    this.#mayReplace =
      !this.#options.yes &&
      isAttended() &&
      (await askYesOrNo(`  A site named ${name} exists already. Publish this project to it?`))
    if (this.#mayReplace) return
    throw new Fault('input/invalid', `a site named ${name} exists already`, {
      meaning: 'The name was only guessed, so nothing was published.',
      hint: `If that site is this project, run \`inxt init ${name}\`. Otherwise choose a name: inxt init NAME`,
    })
  }

  /** Call it once the name belongs to this project. */
  async remember(): Promise<void> {
    const { dryRun, print, network, encrypt, env, preview } = this.#options
    if (dryRun || print) return
    const productionBranch = await defaultBranch('.')
    const file: ProjectFile = {
      name: this.name,
      ...placeOf(this.#project),
      ...(env !== undefined && !preview && { env }),
      // Without a framework's build, the site may be the folder that contains the file.
      ...((this.#project.build === undefined || this.#project.kind === undefined) && {
        ignore: [projectFileName],
      }),
      ...(encrypt && { encrypt }),
      ...(network !== undefined && { network }),
      // In another network, the name may belong to another site.
      suffix: (await findNetwork(this.#options)).suffix,
      ...(productionBranch !== undefined && { productionBranch }),
    }
    await writeWhole(projectFileName, `${JSON.stringify(file, null, 2)}\n`)
  }
}
