// A Compose file whose variables are replaced, with the files beside it and the findings of its readers.

import { type ComposeObject, definedPairs, tableOf } from './compose-values.ts'
import { Interpolation, type Variables } from './compose-variables.ts'
import { parseComposeYaml } from './compose-yaml.ts'

export interface ProjectFiles {
  /** `path` is relative to the Compose file. Returns undefined if there is no such file. */
  readText(path: string): string | undefined
}

export class ComposeProject {
  readonly problems: string[] = []
  readonly notes: string[] = []
  readonly interpolation = new Interpolation(problem => this.problems.push(problem))
  readonly files: ProjectFiles
  /** The variables of the shell take precedence over those of `.env`. */
  readonly variables: Variables
  readonly root: ComposeObject

  constructor(text: string, shell: Readonly<Record<string, string | undefined>>, files: ProjectFiles) {
    // YAML counts a carriage return alone as a line end, but the parser does not.
    const file = tableOf(parseComposeYaml(text.replace(/\r(?!\n)/g, '\n')))
    const outer = new Map(Object.entries(definedPairs(Object.entries(shell))))
    const own = this.interpolation.readFile(files.readText('.env') ?? '', '.env', outer)
    this.files = files
    this.variables = new Map([...own, ...outer])
    this.root = tableOf(this.interpolation.inValue(file, this.variables))
  }
}
