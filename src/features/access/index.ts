/** What other features use of `access`. */
export { readLastReview } from './last-review.ts'
