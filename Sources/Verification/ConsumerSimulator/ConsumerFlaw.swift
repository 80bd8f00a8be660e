import Simulator
import Sinks

package typealias ConsumerFlaw = SimulatedFlaw<ConsumerWorld>

private func answerFlaw(_ name: String) -> ConsumerFlaw {
  ConsumerFlaw(name, noticedBy: ["C6", "C7"]) {
    $0.checksAnswers = true
    $0.hasPrivacy = false
  }
}

private func privacyFlaw(_ name: String) -> ConsumerFlaw {
  ConsumerFlaw(name, noticedBy: ["C6", "C7", "C8"]) {
    $0.checksAnswers = true
    $0.hasPrivacy = true
  }
}

extension ConsumerSimulation: FlawedSimulation {
  package static let flaws = [
    ConsumerFlaw("an offset is committed before its results", noticedBy: ["C3"]) { $0.sink = .searchIndex },
    ConsumerFlaw("a former owner may write", noticedBy: ["C3", "C5"]) { $0.sink = .analytics },
    ConsumerFlaw("a new owner forgets which events were applied", noticedBy: ["C3"]) { $0.sink = .analytics },
    ConsumerFlaw("applied events are forgotten after a minute", noticedBy: ["C3"]) { $0.sink = .analytics },
    ConsumerFlaw("results are not compared with their log", noticedBy: ["C2", "C3"]) { $0.sink = .notifications },
    ConsumerFlaw("lost records are taken for gaps", noticedBy: ["C3"]) { $0.sink = .analytics },
    ConsumerFlaw("a deleted account stays in one table", noticedBy: ["C3"]) { $0.sink = .timeline },
    ConsumerFlaw("events are counted when they arrive", noticedBy: ["C3"]) { $0.sink = .analytics },
    ConsumerFlaw("a late event undoes a newer one", noticedBy: ["C3"]) { $0.sink = .timeline },
    ConsumerFlaw("a deletion that comes first is forgotten", noticedBy: ["C3"]) { $0.sink = .searchIndex },
    privacyFlaw("an old id undoes a lock or a removal"),
    privacyFlaw("an open stream misses the removal of its viewer"),
    privacyFlaw("a reply from before a block stays"),
    privacyFlaw("an acceptance outlasts an unfollow"),
    privacyFlaw("a block only pauses an acceptance"),
    privacyFlaw("a request is enough to read"),
    privacyFlaw("a declined request still waits"),
    privacyFlaw("an uninvited reply is shown"),
    privacyFlaw("a read without a viewer gets private posts"),
    privacyFlaw("a muted thread notifies"),
    privacyFlaw("a reply below a missing post is public"),
    privacyFlaw("a reply has the audience of its own author"),
    privacyFlaw("a share publishes a private post"),
    privacyFlaw("a private account's shares are public"),
    privacyFlaw("a block hides others' replies from a thread's owner"),
    privacyFlaw("an owner cannot find a suspended or muted follower"),
    privacyFlaw("streams tell what happens in private threads"),
    privacyFlaw("a suspended user may write"),
    privacyFlaw("a blocked user may reply further down"),
    privacyFlaw("strangers may write in a private thread"),
    privacyFlaw("a limit refuses no reply"),
    privacyFlaw("the threads of a deleted private account open"),
    privacyFlaw("the rules end at some depth"),
    privacyFlaw("counts include uninvited replies"),
    privacyFlaw("the posts for you forget their earlier pages"),
    privacyFlaw("a search is ahead of a lock"),
    privacyFlaw("strangers get a private account's followers"),
    privacyFlaw("recommendations tell whom a private account follows"),
    privacyFlaw("rejected people are recommended"),
    privacyFlaw("only the model finds strangers"),
    privacyFlaw("a recommendation names a follow that has ended"),
    privacyFlaw("a hidden or private post notifies"),
    privacyFlaw("streams know only the stored locks"),
    answerFlaw("a block holds in one direction"),
    answerFlaw("a deleted post takes comments"),
    answerFlaw("the webhook does not wait for the results"),
    answerFlaw("the webhook gets the reactions of hidden people"),
    answerFlaw("the webhook's position passes unsent events"),
    answerFlaw("a reaction across a block counts"),
    answerFlaw("the end of a block frees its reactions"),
    answerFlaw("a block suspends no follow"),
    answerFlaw("a later claim takes a handle"),
    answerFlaw("a mute hides nothing"),
    answerFlaw("comments on hidden posts are shown"),
    answerFlaw("blocking back reveals a profile"),
    answerFlaw("users get raw records"),
    answerFlaw("streams show private actions"),
    answerFlaw("a stream sends what is in doubt"),
    answerFlaw("a follow brings the edits of comments"),
    answerFlaw("only followers learn what becomes of a text"),
    answerFlaw("a resumed stream forgets its texts"),
    answerFlaw("a late edit loses its attachments"),
    answerFlaw("a takedown hides nothing"),
    answerFlaw("a suspension hides no posts"),
    answerFlaw("a suspended user has a profile"),
    answerFlaw("lists have suspended people"),
    answerFlaw("counts include what sanctions hide"),
    answerFlaw("what moderation hides still notifies"),
    answerFlaw("a hidden reply is shown"),
    answerFlaw("a thread's author has no say below comments"),
    answerFlaw("an edit crosses a block"),
    answerFlaw("a deleted comment cuts off its replies"),
    answerFlaw("a decision closes no report"),
    answerFlaw("a deletion closes the reports"),
    answerFlaw("an import closes reports"),
    answerFlaw("moderators handle their own cases"),
    answerFlaw("moderators see expired evidence"),
    answerFlaw("users learn of dismissed reports"),
    ConsumerFlaw("an import ends a moderator's suspension", noticedBy: ["C3"]) { $0.sink = .timeline },
    ConsumerFlaw("a final takedown deletes nothing", noticedBy: ["C3"]) { $0.sink = .timeline },
    answerFlaw("moderators read as users"),
    privacyFlaw("moderators read all private posts"),
    ConsumerFlaw("reports about a deleted account cannot be closed", noticedBy: ["C3"]) { $0.sink = .timeline },
    ConsumerFlaw("a new suspension keeps the end of the last one", noticedBy: ["C3"]) { $0.sink = .timeline },
    answerFlaw("streams show reports"),
    answerFlaw("users learn who decided and why"),
    answerFlaw("streams ignore suspensions"),
    answerFlaw("anybody hides replies in streams"),
  ]
}

extension DatabaseSimulation: FlawedSimulation {
  /// Only the files keep ids for each partition.
  package static let flaws =
    ConsumerSimulation.flaws.filter { !$0.name.contains("applied") } + [
      ConsumerFlaw("changes of one row share a statement", noticedBy: ["C1", "C3"]) { $0.sink = .timeline },
      ConsumerFlaw("a lost commit is not noticed", noticedBy: ["C3"]) { $0.sink = .analytics },
      ConsumerFlaw("the ids of late events are not looked up", noticedBy: ["C3"]) { $0.sink = .analytics },
    ]
}
