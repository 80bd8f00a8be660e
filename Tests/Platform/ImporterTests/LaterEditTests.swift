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
