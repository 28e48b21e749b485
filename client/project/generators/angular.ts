// Recognises an application of Angular's CLI by its workspace file.

import { join, posix } from 'node:path'
import type { Generator } from './generator.ts'
import { asTable, asText, readSettings } from './settings.ts'

export async function findAngular(folder: string): Promise<Generator | undefined> {
  const { projects, defaultproject } = await readSettings(join(folder, 'angular.json'))
  const all = Object.entries(asTable(projects)).map(([name, project]) => {
    const { architect, targets, root } = asTable(project)
    return { name, root, build: asTable(asTable(architect ?? targets)['build']) }
  })
  const applications = all.filter(({ build }) =>
    /:(application|browser(-esbuild)?)$/.test(`${build['builder']}`),
  )
  const chosen =
    applications.find(({ name, root }) => name === defaultproject || root === '') ?? applications[0]
  // The name becomes part of a shell command.
  if (chosen === undefined || !/^[\w@][\w./-]*$/.test(chosen.name)) return undefined
  const { builder, options, configurations, defaultConfiguration } = chosen.build
  const { outputPath, baseHref } = {
    ...asTable(options),
    ...asTable(asTable(configurations)[`${defaultConfiguration}`]),
  }
  const subfolder = `${builder}`.endsWith(':application') ? 'browser' : ''
  const { base = outputPath, browser = subfolder } = asTable(outputPath)
  return {
    id: 'angular',
    name: 'Angular',
    evidence: 'angular.json',
    command: all.length === 1 ? 'ng build' : `ng build ${chosen.name}`,
    invocation: /^ng b(uild)?\b/,
    output: posix.join(asText(base) ?? `dist/${chosen.name}`, `${browser}`),
    outputOption: { names: ['--output-path'], subfolder },
    address: asText(baseHref),
    takesHost: false,
    needsNodePackages: true,
    override: (_, keepsPath) => (keepsPath ? {} : { options: { '--base-href': '/' } }),
  }
}
