// The exceptions to the checks before going live, from --allow and from `inxt.json`.

import { Fault } from '../../../base/fault.ts'
import { exceptionErrors } from '../../../client/gate/exceptions.ts'
import { readProject, siteLabel } from '../../../client/project/read-project.ts'

/** The exceptions of a project apply only to its own site. Faults: input/invalid, config/*. */
export async function exceptionsOf(name: string, typed: readonly string[] = []): Promise<string[]> {
  const [error] = exceptionErrors(typed)
  if (error !== undefined) throw new Fault('input/invalid', `--allow: ${error}`)
  const file = await readProject()
  const applies = file.allow !== undefined && name === (await siteLabel(file.name ?? name))
  return [...(applies ? file.allow : []), ...typed]
}
