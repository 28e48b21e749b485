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
  /** Shell commands that install the generator and the dependencies. */
  readonly install: readonly string[]
}

const image = 'node:24-trixie'
const installInxt = [
  `curl -fsSL -o /tmp/inxt.tgz "\${INXT_PACKAGE_URL:?set this variable to the URL of the npm package of INXT}"`,
  'npm install -g /tmp/inxt.tgz',
]
const publishLive = 'inxt publish --production --yes'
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

export function githubWorkflow({ name, productionBranch, folder, install }: WorkflowPlan): string {
  const runner = { 'runs-on': 'ubuntu-latest', container: image, 'timeout-minutes': 30 }
  const setUp = [
    // Themes are often submodules, and generators read the dates of pages from the history.
    {
      uses: 'actions/checkout@v4',
      with: { 'persist-credentials': false, submodules: 'recursive', 'fetch-depth': 0 },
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
    on: { push: { branches: [productionBranch] }, pull_request: {} },
    permissions: { contents: 'read' },
    concurrency: `inxt-${name}-${expression('github.ref')}`,
    defaults: { run: { shell: 'bash', ...(folder !== '' && { 'working-directory': folder }) } },
    jobs: {
      production: {
        if: "github.event_name == 'push'",
        ...runner,
        environment: 'production',
        steps: [
          ...setUp,
          { name: 'Publish', run: publishLive, env: { INXT_KEY: expression('secrets.INXT_KEY') } },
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

export function gitlabWorkflow({ name, productionBranch, folder, install }: WorkflowPlan): string {
  const runner = {
    stage: 'deploy',
    image,
    variables: { GIT_SUBMODULE_STRATEGY: 'recursive', GIT_DEPTH: '0' },
    before_script: [...installInxt, ...(folder === '' ? [] : [`cd './${folder}'`]), ...install],
  }
  return yamlText({
    [`publish-${name}`]: {
      ...runner,
      rules: [{ if: `$CI_COMMIT_BRANCH == "${productionBranch}"` }],
      resource_group: `inxt-${name}`,
      environment: { name: 'production' },
      script: [publishLive],
    },
    [`preview-${name}`]: {
      ...runner,
      rules: [
        {
          if: '$CI_MERGE_REQUEST_IID && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_MERGE_REQUEST_PROJECT_ID',
        },
      ],
      environment: {
        name: `preview/${name}-$CI_MERGE_REQUEST_IID`,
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
}

/** Other characters have a meaning in the shell, or in the patterns and expressions of a CI service. */
export function requirePlain(text: string): void {
  if (/^[\p{L}\p{M}\p{N} _./@-]*$/u.test(text)) return
  throw new Fault('input/invalid', `${JSON.stringify(text)} cannot be written into a workflow`, {
    hint: 'Name the branch and the folder with letters, digits and the characters _ . / @ -',
  })
}
