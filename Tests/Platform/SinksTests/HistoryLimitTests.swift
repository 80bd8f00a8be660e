import Database
import Sinks
import Social
import Testing

@Test(arguments: Store.allCases)
func aLimitedScanReturnsTheNewestRowsOfAllPartitions(_ store: Store) throws {
  let world = try World(store)
  let followers: [UserID] = [2, 3, 5, 7, 4, 6, 8, 9]
  try world.send(together: followers.map { world.event($0, .follow(1)) })
  for limit in [3, 5, 100] {
    let found = try world.reader.store.read(.timeline) { rows throws(DatabaseError) -> [UserID] in
      var found: [UserID] = []
      try rows.scanNewest("SELECT id, user FROM bond ORDER BY id DESC", limit: limit) { found.append($0.user(1)) }
      return found
    }
    #expect(found == Array(followers.reversed().prefix(limit)))
  }
}

@Test(arguments: Store.allCases)
func notificationsExpireOnlyWhenTheLogAndTheClockAgree(_ store: Store) throws {
  let day: Int64 = 86_400_000
  let cases: [(log: Int64, clock: Int64, left: Int)] = [(9, 0, 1), (0, 9, 1), (9, 9, 0)]
  for (logDays, clockDays, left) in cases {
    let retention = NotificationRetention(days: 5) { 1_750_000_000_000 + clockDays * day }
    let world = try World(store, retention: retention)
    try world.add(2, .follow(1))
    world.wait(hours: logDays * 24)
    try world.add(2, .follow(3))
    #expect(try world.inbox(1).count == left)
    #expect(try world.inbox(3).count == 1)
    #expect(try world.differences() == [])
  }
}
