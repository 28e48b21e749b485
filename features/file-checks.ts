// How the files that settings of features name are validated (daemon/setting-files/file-checks.ts).

export { fileChecks as containers } from './containers/file-checks.ts'
export { fileChecks as stores } from './stores/file-checks.ts'
