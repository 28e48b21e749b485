// The name for a site whose author has not chosen one.

import { basename } from 'node:path'
import type { Project } from './project.ts'
import { repositoryOf } from './repository.ts'

/** Names that many repositories give to the folder of their site. */
const commonName =
  /^(app|client|docs?|documentation|examplesite|frontend|homepage|site|source|src|web|website|www)$/i

/** Returns a label that resembles the name of the project. */
export function labelFor(text: string): string {
  const label = text
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(0, 63)
    .replaceAll(/^-+|-+$/g, '')
  return label === '' ? 'mysite' : label
}

/** Packages often keep the name of their template, so the folder counts. `working` is the absolute working folder. */
export function guessName({ name, root, isWorker }: Project, working: string): string {
  // Service bindings refer to a Worker by its name.
  if (isWorker) return labelFor(name)
  return labelFor(basename(commonName.test(basename(root)) ? (repositoryOf(root) ?? working) : root))
}
