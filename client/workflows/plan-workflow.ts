// Chooses the file and the content of a project's CI workflow, and lists what its author must still set up.

import { join, posix, resolve } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { readOptionalText } from '../../base/io/file.ts'
import type { Project } from '../project/project.ts'
import type { ProjectFile } from '../project/project-file.ts'
import { git } from '../project/run-git.ts'
import { installCommands } from './install-commands.ts'
import { githubWorkflow, gitlabWorkflow, requirePlain } from './workflow-text.ts'

export interface Workflow {
  /** Relative to the project. */
  readonly path: string
  readonly text: string
  /** What the author must do before the first run. */
  readonly steps: readonly string[]
  readonly notes: readonly string[]
}

const gitlabFile = '.gitlab-ci.yml'

/** `name` is the normalised label of the site. Fault input/invalid. */
export async function planWorkflow(
  service: string,
  project: Project,
  file: ProjectFile,
  name: string,
): Promise<Workflow> {
  if (service !== 'github' && service !== 'gitlab')
    throw new Fault('input/invalid', `--workflow takes github or gitlab, not ${JSON.stringify(service)}`)
  if (file.encrypt)
    throw new Fault('input/invalid', 'a workflow would print the key of this encrypted site in its log', {
      hint: 'Write your own, with --reader-passphrase-file.',
    })
  const { productionBranch } = file
  // A project file with `root` is in the working folder, and the jobs run there.
  const home = file.root === undefined ? project.root : resolve()
  const prefix = await git(home, 'rev-parse', '--show-prefix')
  if (prefix === undefined || productionBranch === undefined)
    throw new Fault('input/invalid', 'a workflow needs a git repository and a production branch', {
      hint: 'Run `git init`, or add --production-branch NAME.',
    })
  const folder = prefix.replace(/\/$/, '')
  const build = file.build ?? project.build
  const buildFolder = /^cd "?([^"&]+?)"? &&/.exec(build ?? '')?.[1] ?? '.'
  for (const text of [productionBranch, folder]) requirePlain(text)
  const { image, commands, notes } = await installCommands({
    home,
    base: resolve(project.root, buildFolder),
    description: build === undefined ? '' : `${project.kind} ${build}`,
    variables: project.buildStep(build ?? '').variables,
  })
  if (build !== undefined && commands.length === 0)
    notes.push(`the workflow installs nothing for \`${build}\`: add the tools that it needs`)
  const plan = { name, productionBranch, folder, image, install: commands }
  const repository = posix.relative(`/${folder}`, '/')
  if (service === 'github') {
    const steps = setUpSteps(name, {
      live: `the secret INXT_KEY of the environment "production", and limit that to ${productionBranch}`,
      preview: 'the repository secret INXT_PREVIEW_KEY',
    })
    return {
      path: join(repository, '.github', 'workflows', `inxt-${name}.yml`),
      text: githubWorkflow(plan),
      steps,
      notes,
    }
  }
  const steps = setUpSteps(name, {
    live: 'the masked, protected variable INXT_KEY for the environment "production"',
    preview: 'the masked, unprotected variable INXT_KEY for the environments "preview/*"',
  })
  const text = gitlabWorkflow(plan)
  const pipeline = await readOptionalText(join(home, repository, gitlabFile))
  // An existing pipeline may have other jobs, so it is never replaced.
  if (pipeline === undefined || pipeline === text)
    return { path: join(repository, gitlabFile), text, steps, notes }
  const path = `.gitlab/inxt-${name}.yml`
  steps.push(`Add ${path} to "include" in ${gitlabFile}, which needs the stage "deploy".`)
  steps.push(
    `For emergencies, copy its header "spec" to ${gitlabFile}, and add this to the entry of "include":\n` +
      'inputs: { PUBLISH_OPTIONS: "$[[ inputs.PUBLISH_OPTIONS ]]" }',
  )
  notes.push(
    'a preview runs at the end of your own pipeline, for each push to a branch with an open merge request',
  )
  return { path: join(repository, path), text: gitlabWorkflow(plan, pipeline), steps, notes }
}

function setUpSteps(name: string, places: { readonly live: string; readonly preview: string }): string[] {
  const newKey = (role: string, scope: string): string =>
    `inxt key new ${name.slice(0, 30)}-${role} --site ${name} --scope ${scope} --expires 365d`
  return [
    'Upload the npm package of INXT, and put its URL in the variable INXT_PACKAGE_URL.',
    `${newKey('ci', 'publish')}\nStore the token as ${places.live}.`,
    `${newKey('previews', 'publish-previews')}\nStore the token as ${places.preview}.`,
  ]
}
