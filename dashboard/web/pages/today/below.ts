// The parts below the first screen. They load later, in one script, and never on the wall.
export { Earlier } from './earlier.js'
export { IncidentRow } from './incidents.js'
export { Matrix, Numbers } from './numbers.js'
