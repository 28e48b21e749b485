// The CI workflows that publish the production branch, and previews of pull requests.
//
// The link of a private preview is a credential. It appears in no log, and reaches a pull request only in a private
// repository, or if the variable INXT_PUBLIC_LINKS is true. Elsewhere, reviewers get the address without its token.

import { stringify } from 'yaml'
import { Fault } from '../../base/fault.ts'

export interface WorkflowPlan {
  /** Normalised label of the site. */
  readonly name: string
  readonly productionBranch: string
  /** Folder of the project, relative to the repository; empty for its root. */
  readonly folder: string
  readonly image: string
  /** Shell commands that install the generator and the dependencies. */
  readonly install: readonly string[]
}

export const apt = (packages: string): string =>
  `apt-get update -q && apt-get install -qy --no-install-recommends ${packages}`

/** The image has no locale, so Ruby would read sources as ASCII. */
const locale = { LANG: 'C.UTF-8' }
const installInxt = [
  `curl -fsSL -o /tmp/inxt.tgz "\${INXT_PACKAGE_URL:?set this variable to the URL of the npm package of INXT}"`,
  'npm install -g /tmp/inxt.tgz',
]
/** A run that is started by hand can pass the option that a check has printed. */
const publishLive = 'inxt publish --production --yes $PUBLISH_OPTIONS'
const optionsInput = { description: 'Options for inxt publish, such as --allow older-commit' }
const publishPreview =
  'inxt publish --preview --yes --json > /tmp/preview.json || { grep -v inxt-preview= /tmp/preview.json; exit 1; }'
const readLink = (visibility: string): string[] => [
  `link=$(node -p 'require("/tmp/preview.json").url')`,
  '# The token in the link opens the preview for everybody who can read it.',
  `if [ "$${visibility}" != private ] && [ "$INXT_PUBLIC_LINKS" != true ]; then link="\${link%%[?#]*}"; fi`,
]

const expression = (text: string): string => `\${{ ${text} }}`
const script = (lines: readonly string[]): string => lines.join('\n')
const yamlText = (value: object): string =>
  stringify(value, { lineWidth: 0, aliasDuplicateObjects: false, version: '1.1' })

export function githubWorkflow({ name, productionBranch, folder, image, install }: WorkflowPlan): string {
  const runner = { 'runs-on': 'ubuntu-latest', container: image, 'timeout-minutes': 30 }
  const setUp = [
    // The project's folder does not exist before the checkout.
    { name: 'Install Git LFS', run: apt('git-lfs'), 'working-directory': '.' },
    // Themes are often submodules. The history has the dates of pages, and shows whether a job is late.
    {
      uses: 'actions/checkout@v7',
      with: { 'persist-credentials': false, submodules: 'recursive', 'fetch-depth': 0, lfs: true },
    },
    {
      name: 'Install INXT',
      run: script(['git config --global --add safe.directory "$GITHUB_WORKSPACE"', ...installInxt]),
      env: { INXT_PACKAGE_URL: expression('vars.INXT_PACKAGE_URL') },
    },
    ...(install.length > 0 ? [{ name: 'Install the build tools', run: script(install) }] : []),
  ]
  const comment = {
    name: 'Comment on the pull request',
    run: script([
      ...readLink('VISIBILITY'),
      `printf '{"body": "Preview of ${name}: %s"}' "$link" |`,
      '  curl -fsS -o /dev/null -H "Authorization: Bearer $GITHUB_TOKEN" --json @- "$COMMENTS_URL"',
    ]),
    env: {
      GITHUB_TOKEN: expression('github.token'),
      COMMENTS_URL: expression('github.event.pull_request.comments_url'),
      VISIBILITY: expression('github.event.repository.visibility'),
      INXT_PUBLIC_LINKS: expression('vars.INXT_PUBLIC_LINKS'),
    },
  }
  return yamlText({
    name: `Publish ${name}`,
    on: {
      push: { branches: [productionBranch] },
      pull_request: {},
      workflow_dispatch: { inputs: { PUBLISH_OPTIONS: optionsInput } },
    },
    permissions: { contents: 'read' },
    concurrency: `inxt-${name}-${expression('github.ref')}`,
    env: locale,
    defaults: { run: { shell: 'bash', ...(folder !== '' && { 'working-directory': folder }) } },
    jobs: {
      production: {
        if: `github.ref == 'refs/heads/${productionBranch}'`,
        ...runner,
        environment: 'production',
        steps: [
          ...setUp,
          {
            name: 'Publish',
            run: publishLive,
            env: {
              INXT_KEY: expression('secrets.INXT_KEY'),
              PUBLISH_OPTIONS: expression('inputs.PUBLISH_OPTIONS'),
            },
          },
        ],
      },
      preview: {
        // Forks and Dependabot get no secrets.
        if: "github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]'",
        ...runner,
        permissions: { contents: 'read', 'pull-requests': 'write' },
        steps: [
          ...setUp,
          {
            name: 'Publish a preview',
            run: publishPreview,
            env: { INXT_KEY: expression('secrets.INXT_PREVIEW_KEY') },
          },
          comment,
        ],
      },
    },
  })
}

/**
 * `pipeline` is the text of the team's own file, which will include this one. A pipeline with only a preview would
 * satisfy "Pipelines must succeed" while the tests fail, so a preview never starts one.
 */
export function gitlabWorkflow(plan: WorkflowPlan, pipeline?: string): string {
  const { name, productionBranch, folder, image, install } = plan
  const onProduction = { if: `$CI_COMMIT_BRANCH == "${productionBranch}"` }
  const onRequest = {
    if: '$CI_MERGE_REQUEST_IID && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_MERGE_REQUEST_PROJECT_ID',
  }
  const onBranch = {
    if: `$CI_COMMIT_BRANCH && $CI_COMMIT_BRANCH != "${productionBranch}" && $CI_OPEN_MERGE_REQUESTS`,
  }
  const isIncluded = pipeline !== undefined
  const hasRequestPipelines = /^[^#\n]*merge.?request/im.test(pipeline ?? '')
  const runner = {
    stage: 'deploy',
    image,
    variables: { ...locale, GIT_SUBMODULE_STRATEGY: 'recursive', GIT_DEPTH: '0' },
    before_script: [...installInxt, ...(folder === '' ? [] : [`cd './${folder}'`]), ...install],
  }
  // GitLab.com forbids pipeline variables in new namespaces. Without a default, a push would start no pipeline.
  const header = yamlText({ spec: { inputs: { PUBLISH_OPTIONS: { ...optionsInput, default: '' } } } })
  const jobs = yamlText({
    // Jobs that the team adds later then run in the same pipeline as the preview.
    ...(!isIncluded && {
      workflow: { rules: [{ if: '$CI_MERGE_REQUEST_IID' }, onProduction, { if: '$CI_COMMIT_TAG' }] },
    }),
    [`publish-${name}`]: {
      ...runner,
      // In the script, the input would be code. Neither GitLab nor the shell may expand it.
      variables: {
        ...runner.variables,
        PUBLISH_OPTIONS: { value: '$[[ inputs.PUBLISH_OPTIONS ]]', expand: false },
      },
      before_script: [...runner.before_script, 'set -f'],
      rules: [onProduction],
      resource_group: `inxt-${name}`,
      environment: { name: 'production' },
      script: [publishLive],
    },
    [`preview-${name}`]: {
      ...runner,
      // GitLab starts no pipeline for the jobs of the stage .post alone.
      ...(isIncluded && { stage: '.post', allow_failure: true }),
      rules: isIncluded ? [...(hasRequestPipelines ? [onRequest] : []), onBranch] : [onRequest],
      environment: {
        name: `preview/${name}-$CI_COMMIT_REF_SLUG`,
        url: '$PREVIEW_URL',
        auto_stop_in: '1 week',
      },
      script: [
        publishPreview,
        script([
          ...readLink('CI_PROJECT_VISIBILITY'),
          'echo "PREVIEW_URL=$link" > "$CI_PROJECT_DIR/.inxt-preview"',
        ]),
      ],
      artifacts: { reports: { dotenv: '.inxt-preview' } },
    },
  })
  return `${header}---\n${jobs}`
}

/** Other characters have a meaning in the shell, or in the patterns and expressions of a CI service. */
export function requirePlain(text: string): void {
  if (/^[\p{L}\p{M}\p{N} _./@-]*$/u.test(text)) return
  throw new Fault('input/invalid', `${JSON.stringify(text)} cannot be written into a workflow`, {
    hint: 'Name the branch and the folder with letters, digits and the characters _ . / @ -',
  })
}
