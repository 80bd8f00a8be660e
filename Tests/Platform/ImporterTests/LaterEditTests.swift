import Social
import Testing

@testable import Importer

private func export(_ text: String, _ attachments: String = "") -> String {
  "id,user_id,text,date,attachments\n1,7,\(text),2021-04-01,\(attachments)"
}

@Test func aChangedRowBecomesAnEditOnce() throws {
  let bench = Bench()
  let post = try #require(try bench.run(export("door code", "[1]")).first).postID
  _ = try bench.run(export("ring", "[1]"))
  #expect(
    bench.log.last?.action == .edit(post, text: "ring") && bench.log.last?.id.milliseconds == post.id.milliseconds)
  #expect(try bench.run(export("ring", "[1]")).types == [.post])
  _ = try bench.run(export("ring"))
  #expect(bench.log.last?.attachments == Array("null".utf8))
}

@Test(arguments: [false, true]) func thePlatformsTextDecidesWhenTheLedgerIsWrong(_ isEditedThere: Bool) throws {
  let bench = Bench()
  let post = try #require(try bench.run(export("ring")).first).postID
  bench.options.platform.contents = { _ in [post: ("door code", nil, isEditedThere ? post.id.milliseconds + 1 : nil)] }
  #expect(try bench.run(export("ring")).types.contains(.edit) == !isEditedThere)
}

@Test func aChangedRowWithoutAnIDIsNamedAndNotDoubled() throws {
  let bench = Bench()
  _ = try bench.run("user_id,text,date\n7,door code,2021-04-01 10:00")
  #expect(try bench.run("user_id,text,date\n7,ring,2021-04-01 10:00").isEmpty)
  #expect(bench.rejections.first?.contains("another text") == true)
}

@Test func anOlderFileDoesNotReplaceTheTextOfANewerOne() throws {
  let bench = Bench()
  bench.modified = 2000
  _ = try bench.run(export("ring"))
  bench.modified = 1000
  #expect(try bench.run(export("ring")).types == [.post])
  #expect(try bench.run(export("door code")).isEmpty)
  #expect(bench.rejections.first?.contains("a newer file") == true)
  bench.modified = 3000
  #expect(try bench.run(export("door code")).types.contains(.edit))
}

@Test(arguments: ["2021-04-01 10:00:07", "2021-04-01\n7,same day,2021-04-01\n8,next day,2021-04-02"])
func aChangedRowWithoutAnIDBecomesAnEdit(_ rest: String) throws {
  let bench = Bench()
  let posts = try bench.run("user_id,text,date\n7,door code,\(rest)").map(\.postID)
  for (text, isChanged) in [("ring", true), ("ring", false), ("door code", true)] {
    let events = try bench.run("user_id,text,date\n7,\(text),\(rest)")
    #expect(events.filter { $0.type == .post }.map(\.postID) == posts)
    #expect(events.filter { $0.type == .edit }.map(\.action) == (isChanged ? [.edit(posts[0], text: text)] : []))
  }
}

@Test func aNewRowWithoutAnIDReplacesNoPost() throws {
  let bench = Bench()
  let rows = "7,first,2021-04-01 10:00:07\n7,morning,2021-04-02"
  _ = try bench.run("user_id,text,date\n" + rows)
  #expect(try bench.run("user_id,text,date\n7,second,2021-04-01 10:00:07\n" + rows).types == [.post, .post, .post])
  #expect(try bench.run("user_id,text,date\n7,evening,2021-04-02").types == [.post])
}
